// The rules for topics, and the topics that break them.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { live } from '../lib/live.js';
import { Table, textColumn } from '../lib/table.js';
import { card, emptyState, link, page } from '../lib/widgets.js';

/** @import { View } from '../lib/location.js' */

/** @param {Rule} rule */
function limitsCell({ parts }) {
  return Object.entries(parts).filter(([part]) => part !== 'prefix')
    .map(([part, allowed]) => h('div', {}, `${part.replace(/^config\./, '')}: `, h('code', {}, allowed)));
}

/** @param {View} view */
export function rulesPage({ signal }) {
  /** @type {Table<Rule>} */
  const ruleTable = new Table({
    empty: emptyState('check', 'No rules', 'The command "moldau rule set" limits the names, sizes and settings of topics.'),
    columns: [
      textColumn('Rule', ({ name }) => name),
      textColumn('Topics', ({ parts }) => (parts.prefix ? `${parts.prefix}*` : 'All')),
      { title: 'Allowed', cell: limitsCell },
    ],
  });
  /** @type {Table<BrokenRule>} */
  const brokenTable = new Table({
    filter: { label: 'Filter by topic or rule', text: ({ topic, rule }) => `${topic} ${rule}` },
    columns: [
      textColumn('Topic', ({ topic }) => topic, ({ topic }) => link(['topics', topic])),
      textColumn('Rule', ({ rule }) => rule),
      textColumn('Reason', ({ reason }) => reason),
    ],
  });
  /** @param {{ rules: Rule[], broken: BrokenRule[] }} state */
  const show = ({ rules, broken }) => [
    card(null, ruleTable.show(rules)),
    broken.length > 0 && card('Topics that break a rule', brokenTable.show(broken)),
  ];
  return page({ title: 'Rules' }, live(signal, { load: () => get('rules', {}, signal), show }).element);
}
