// The list of groups.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, duration, none, sum } from '../lib/format.js';
import { live } from '../lib/live.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { badge, card, emptyState, link, page } from '../lib/widgets.js';

/** @import { View } from '../lib/location.js' */
/** @import { TableOptions } from '../lib/table.js' */

/** @param {{ type: string, protocol_type: string }} group */
export function groupKind({ type, protocol_type: protocol }) {
  const name = type.charAt(0).toUpperCase() + type.slice(1);
  return type === 'classic' && protocol && protocol !== 'consumer' ? `${name} (${protocol})` : name;
}

/** @type {Record<string, string>} */
const causeLabels = {
  'stuck': 'Stuck',
  'transaction': 'Open transaction',
  'rebalances': 'Rebalancing',
  'no-member': 'No member',
  'no-reader': 'Topic without reader',
  'missed': 'Missed records',
  'beyond-end': 'Offset beyond the end',
  'quota': 'Throttled',
  'retention': 'About to lose records',
};

/**
 * A group with a cause of lag is never green.
 * @param {{ state: string, cause?: string }} group
 */
export function groupState({ state, cause = '' }) {
  const text = state.replace(/\B[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  if (state === 'Stable') return badge(text, causeLabels[cause] ? '' : 'good');
  return badge(text, state === 'Empty' || state === 'Dead' ? '' : 'warn');
}

/** @param {GroupSummary} group */
function causeCell({ cause }) {
  const label = causeLabels[cause];
  return label ? badge(label, ['retention', 'missed'].includes(cause) ? 'bad' : 'warn') : none;
}

/** @param {number | null} ms */
export function timeLagText(ms) {
  return ms === null ? none : ms === 0 ? '0' : duration(ms);
}

/** @param {GroupSummary} group */
function totalLag({ topics }) {
  return sum(topics.map(({ lag }) => lag));
}

/** @param {string[]} topics */
export function topicLinks(topics) {
  if (topics.length === 0) return none;
  return [
    topics.slice(0, 3).map((name, index) => [index > 0 && ', ', link(['topics', name])]),
    topics.length > 3 && h('span', { class: 'muted' }, ` and ${count(topics.length - 3)} more`),
  ];
}

/**
 * @param {Omit<TableOptions<GroupSummary>, 'columns'>} options a table with a filter also lists the topics
 * @returns {Table<GroupSummary>}
 */
export function groupTable(options) {
  return new Table({
    ...options,
    columns: [
      textColumn('Group', ({ name }) => name, ({ name }) => (name ? link(['groups', name]) : h('span', { class: 'muted' }, 'without a name'))),
      textColumn('Kind', groupKind),
      textColumn('State', ({ state }) => state, groupState),
      ...options.filter ? [{ title: 'Topics', cell: (/** @type {GroupSummary} */ group) => topicLinks(group.topics.map(({ name }) => name)) }] : [],
      numberColumn('Members', (group) => group.members),
      { ...numberColumn('Lag', totalLag), cell: (group) => [group.is_lag_partial && [badge('Incomplete', 'warn'), ' '], count(totalLag(group))] },
      { ...numberColumn('Time lag', (group) => group.lag_ms), cell: (group) => timeLagText(group.lag_ms) },
      textColumn('Cause', ({ cause }) => causeLabels[cause] ?? '', causeCell),
    ],
  });
}

/** @param {View} view */
export function groupsPage({ signal }) {
  const table = groupTable({
    filter: { label: 'Filter by name, kind, state or topic', text: (group) => [group.name, group.type, group.state, causeLabels[group.cause], ...group.topics.map(({ name }) => name)].join(' ') },
    empty: emptyState('groups', 'No groups', 'A group appears here when its first consumer joins, if you may see it.'),
  });
  const content = live(signal, { load: () => get('groups', {}, signal), show: (groups) => table.show(groups), everyMs: 5000, inCard: true });
  return page({ title: 'Groups' }, card(null, content.element));
}
