// One group: its lag, members and settings.

import { get, post } from '../lib/api.js';
import { maxSeries, TimeChart } from '../lib/charts.js';
import { confirmDialog, openDialog, toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { compact, count, none, plural, sum } from '../lib/format.js';
import { live } from '../lib/live.js';
import { go, href } from '../lib/location.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { action, badge, card, emptyState, field, link, notice, page, select, stats, tabs } from '../lib/widgets.js';
import { groupKind, groupState, timeLagText } from './groups.js';
import { openReset } from './reset.js';
import { settingsCard } from './settings.js';

/** @import { Child } from '../lib/dom.js' */
/** @import { View } from '../lib/location.js' */

/** @param {Group} group */
function topicsOf({ partitions }) {
  return [...new Set(partitions.map(({ topic }) => topic))];
}

/** @param {GroupPartition[]} partitions */
function lagOf(partitions) {
  return sum(partitions.map(({ lag }) => lag && Math.max(lag, 0)));
}

/**
 * @param {PastLag[]} past
 * @returns {Point[]}
 */
function pastTotal(past) {
  return (past[0]?.lags ?? []).map(({ x }, index) => {
    const values = past.map(({ lags }) => lags[index]?.y ?? null);
    return { x, y: values.includes(null) ? null : sum(values) };
  });
}

/**
 * @param {AbortSignal} signal
 * @returns {(group: Group) => Child}
 */
function lagTab(signal) {
  const chart = new TimeChart(signal, { title: 'Lag in records', format: compact, isWhole: true });
  /** @type {Table<GroupPartition> | undefined} */
  let table;
  /** @type {HTMLElement | undefined} */
  let tableCard;
  return (group) => {
    table ??= new Table({
      empty: emptyState('topics', 'No offsets', 'The group has not committed any, and no member has partitions.'),
      columns: [
        textColumn('Topic', ({ topic }) => topic, ({ topic }) => link(['topics', topic])),
        numberColumn('Partition', (row) => row.partition, String),
        numberColumn(group.type === 'share' ? 'Start offset' : 'Committed offset', (row) => row.committed),
        numberColumn('Next offset', (row) => row.end),
        { ...numberColumn('Lag', (row) => row.lag), cell: (row) => [row.is_uncommitted && [badge('No commit'), ' '], count(row.lag)] },
        { ...numberColumn('Time lag', (row) => row.lag_ms), cell: (row) => timeLagText(row.lag_ms) },
        textColumn('Read by', (row) => row.clients.join(', ') || none),
      ],
    });
    tableCard ??= card('Partitions', table.element);
    table.show(group.partitions);
    const topics = topicsOf(group);
    const total = lagOf(group.partitions);
    /** @type {[string, number | null][]} */
    const series = topics.length > maxSeries
      ? [['All topics', total]]
      : topics.map((topic) => [topic, lagOf(group.partitions.filter((row) => row.topic === topic))]);
    if (group.past) {
      chart.replace(topics.length > maxSeries ? [['All topics', pastTotal(group.past)]] : group.past.map(({ topic, lags }) => [topic, lags]));
    }
    if (group.partitions.some((row) => row.is_offline)) chart.add(group.time, new Map(series.map(([name]) => [name, null])), null);
    else if (total === null) chart.clear('The lag is known once the group has committed an offset.');
    else chart.add(group.time, new Map(series), total);
    return [chart.element, tableCard];
  };
}

/** @param {LagCause} cause */
function causeNotice({ kind, message, remedy, topic, partition, offset }) {
  const record = h('a', { class: 'nowrap', href: href(['topics', topic, 'records'], { partition, offset, order: 'oldest' }) }, 'Show the record');
  return notice(['retention', 'missed'].includes(kind) ? 'bad' : ['no-commit', 'unknown'].includes(kind) ? 'info' : 'warn', [message, h('div', { class: 'muted' }, remedy)], kind === 'stuck' && record);
}

/** @param {Member} member */
function assignmentCell({ assignment, target, active_tasks: active, standby_tasks: standby }) {
  /** @param {string} label @param {string | undefined} text */
  const line = (label, text) => text && h('div', { class: 'muted small' }, `${label}: ${text}`);
  return [h('div', { class: 'mono' }, assignment || none), line('Moving to', target), line('Tasks', active?.join(', ')), line('Standby', standby?.join(', '))];
}

/** @returns {(group: Group) => Child} */
function memberTab() {
  /** @type {Table<Member>} */
  const table = new Table({
    empty: emptyState('groups', 'No members', 'Nobody is reading with this group.'),
    columns: [
      textColumn('Client', (member) => member.client, (member) => [member.client, h('div', { class: 'muted mono' }, member.id)]),
      textColumn('Instance', (member) => member.instance ?? none),
      textColumn('Host', (member) => member.host.replace(/^\//, '')),
      numberColumn('Partitions', (member) => member.partition_count),
      { title: 'Assignment', cell: assignmentCell },
    ],
  });
  const tableCard = card(null, table.element);
  return (group) => {
    table.show(group.members);
    return tableCard;
  };
}

/**
 * @param {Group} group
 * @param {() => unknown} onDone
 */
function forgetTopic(group, onDone) {
  const topic = select('topic', topicsOf(group), '', { required: true });
  openDialog({
    title: `Delete offsets of ${group.name}?`,
    body: [h('p', {}, 'The group forgets how far it has read the topic. No member may be reading it.'), field('Topic', topic)],
    confirm: 'Delete the offsets',
    isDestructive: true,
    async submit() {
      await post('group/forget', { name: group.name, topic: topic.value });
      toast(`Deleted the offsets of ${topic.value}.`);
      onDone();
    },
  });
}

/** @param {View} view */
export function groupPage({ parts: [name = '', tab = ''], signal }) {
  /** @type {Group} */
  let group;
  const remove = () => confirmDialog({
    title: `Delete group ${name}?`,
    text: 'Its offsets cannot be restored. The group must have no members.',
    confirm: 'Delete the group',
    async submit() {
      await post('group/delete', { name });
      toast(`Deleted group ${name}.`);
      go(['groups']);
    },
  });
  const actions = h('div', { class: 'row', hidden: true },
    action('Delete offsets', () => forgetTopic(group, content.refresh), { style: 'danger' }),
    action('Delete', remove, { symbol: 'trash', style: 'danger' }),
    action('Reset offsets', () => openReset(name, topicsOf(group), content.refresh), { symbol: 'undo', style: 'primary' }));

  const settings = tab === 'settings' && settingsCard(signal, 'group', name);
  const showTab = settings ? () => settings : tab === 'members' ? memberTab() : lagTab(signal);
  /** @param {Group} loaded */
  const show = (loaded) => {
    group = loaded;
    actions.hidden = false;
    const offline = group.partitions.filter((row) => row.is_offline).length;
    const times = group.partitions.flatMap((row) => row.lag_ms ?? []);
    const longest = times.length ? times.reduce((a, b) => Math.max(a, b)) : null;
    return [
      h('div', { hidden: offline === 0 }, notice('warn', `The lag is incomplete: it leaves out ${plural(offline, 'offline partition')}.`)),
      h('div', { class: 'problems', hidden: group.causes.length === 0 }, group.causes.map(causeNotice)),
      stats(['State', groupState({ state: group.state, cause: group.causes[0]?.kind })], ['Kind', groupKind(group)], ['Members', count(group.members.length)],
        ['Lag', [count(lagOf(group.partitions)), longest ? h('span', { class: 'muted small nowrap' }, ` ${timeLagText(longest)} old`) : null]],
        ['Assignor', group.assignor || none], ['Coordinator', `Broker ${group.coordinator}`]),
      showTab(group),
    ];
  };
  const content = live(signal, { load: () => get('group', { name, with_past: !group }, signal), show, everyMs: 2000 });
  return page({ title: name, parent: ['Groups', 'groups'], actions },
    tabs(['groups', name], [['', 'Lag'], ['members', 'Members'], ['settings', 'Settings']], tab), content.element);
}
