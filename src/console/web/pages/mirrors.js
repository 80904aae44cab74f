// The topics of all mirrors, with their lag and problems.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, duration, none, plural } from '../lib/format.js';
import { live } from '../lib/live.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { badge, card, emptyState, link, notice, page } from '../lib/widgets.js';

/** @import { View } from '../lib/location.js' */

/** @param {MirroredTopic} topic */
function stateCell({ state, stopped, lag_records: lag }) {
  const text = state.charAt(0).toUpperCase() + state.slice(1);
  const tone = state === 'mirroring' && lag !== null ? 'good' : state === 'promoted' ? '' : 'warn';
  return [badge(text, tone), stopped > 0 && [' ', badge(`${plural(stopped, 'partition')} stopped`, 'bad')]];
}

/** @param {MirroredTopic} topic */
function lagCell({ state, lag_records: lag }) {
  if (state === 'promoted' || state === 'frozen') return none;
  return lag === null ? 'unknown' : count(lag);
}

/** @param {View} view */
export function mirrorsPage({ signal }) {
  /** @type {Table<MirroredTopic>} */
  const table = new Table({
    filter: { label: 'Filter by topic, mirror or state', text: ({ name, mirror, state }) => `${name} ${mirror} ${state}` },
    empty: emptyState('mirrors', 'No mirrored topics', 'A mirror copies topics of another cluster. The command "moldau mirror create" defines one.'),
    columns: [
      textColumn('Topic', ({ name }) => name, ({ name }) => link(['topics', name])),
      textColumn('Mirror', ({ mirror }) => mirror),
      textColumn('State', ({ state }) => state, stateCell),
      numberColumn('Partitions', (topic) => topic.partitions),
      { ...numberColumn('Records behind', (topic) => topic.lag_records), cell: lagCell },
      { ...numberColumn('Time behind', (topic) => topic.lag_ms ?? 0), cell: (topic) => (topic.lag_ms === null ? none : duration(topic.lag_ms)) },
    ],
  });
  /** @param {Mirrors} mirrors */
  const show = ({ problems, topics }) => [
    problems.map(({ message, remedy }) => notice('warn', [message, h('div', { class: 'muted' }, remedy)])),
    card(null, table.show(topics)),
  ];
  return page({ title: 'Mirrors' }, live(signal, { load: () => get('mirrors', {}, signal), show, everyMs: 5000 }).element);
}
