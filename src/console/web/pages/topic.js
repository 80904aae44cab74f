// One topic, with its tabs.

import { get, getWithSizes, post } from '../lib/api.js';
import { confirmDialog, numberListPattern, openDialog, parseNumbers, toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { count, none } from '../lib/format.js';
import { live } from '../lib/live.js';
import { go, reload } from '../lib/location.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { action, badge, card, emptyState, field, input, link, notice, page, stats, tabs } from '../lib/widgets.js';
import { aclCard } from './acls.js';
import { groupTable } from './groups.js';
import { openPlan } from './move-plan.js';
import { openProducer, readOnlyTopics } from './produce.js';
import { recordBrowser } from './records.js';
import { settingsCard } from './settings.js';
import { throughputCharts } from './throughput.js';
import { inSyncState, sizeColumn, tieredSize, topicState } from './topics.js';

/** @import { View } from '../lib/location.js' */
/** @typedef {(signal: AbortSignal, name: string) => HTMLElement} Tab */

/**
 * @param {AbortSignal} signal
 * @param {string} name
 * @param {boolean} [withRetention]
 * @returns {Promise<Topic>}
 */
async function loadTopic(signal, name, withRetention) {
  /** @type {Topic} */
  const topic = await getWithSizes('topic', { name, with_retention: withRetention }, signal);
  if (topic.is_read_only) readOnlyTopics.add(name);
  else readOnlyTopics.delete(name);
  dispatchEvent(new Event('topic-loaded'));
  return topic;
}

/**
 * Returns the button, which stays hidden until the topic is known to take records.
 * @param {AbortSignal} signal
 * @param {string} name
 */
function produceAction(signal, name) {
  const produce = action('Produce a record', () => openProducer(name), { symbol: 'send', style: 'primary' });
  if (!produce) return null;
  produce.hidden = true;
  const adjust = () => {
    produce.hidden = readOnlyTopics.has(name);
  };
  addEventListener('topic-loaded', adjust, { signal });
  loadTopic(signal, name).catch(adjust);
  return produce;
}

/** @type {Tab} */
function readers(signal, name) {
  const table = groupTable({ empty: emptyState('groups', 'No group reads this topic', 'A group appears here once it has committed an offset.') });
  /** @param {GroupSummary[]} groups */
  const show = (groups) => table.show(groups
    .map((group) => ({ ...group, topics: group.topics.filter((topic) => topic.name === name) }))
    .filter((group) => group.topics.length));
  return card('Groups', live(signal, { load: () => get('groups', {}, signal), show, everyMs: 5000, inCard: true }).element);
}

/** @param {TopicTable} table */
function tableStats({ table, state, lag, bad_records: badRecords, inexact_records: inexact, skipped_offsets: skipped }) {
  const tone = state === 'running' ? 'good' : state === 'starting' ? 'info' : 'warn';
  return stats(['Iceberg table', table], ['Table state', badge(state.charAt(0).toUpperCase() + state.slice(1), tone)],
    ['Table lag', count(lag)], ['Bad records', count(badRecords)], ['Inexact records', count(inexact)],
    ['Skipped offsets', count(skipped)]);
}

/** @type {Tab} */
function overview(signal, name) {
  /** @type {HTMLElement[] | undefined} */
  let rest;
  /** @type {string | undefined} Read once, because a denial is audited. */
  let retention;
  /** @param {Topic} topic */
  const show = (topic) => [
    stats(['State', topicState(topic)], ['Partitions', count(topic.partition_count)], ['Replicas', count(topic.replicas)],
      ['Records', count(topic.records)], ['Size', tieredSize(topic)], ['Retention', retention ??= topic.retention ?? none]),
    topic.table ? tableStats(topic.table) : h('div', { hidden: true }),
    h('div', { class: 'problems', hidden: !topic.is_read_only && !topic.problems.length },
      topic.problems.map(({ message, remedy }) => notice('warn', [message, h('div', { class: 'muted' }, remedy)])),
      topic.is_read_only && notice('info', 'This topic is read-only, because of a mirror or a restore.')),
    rest ??= [throughputCharts(signal, name), readers(signal, name)],
  ];
  return live(signal, { load: () => loadTopic(signal, name, !retention), show, everyMs: 5000 }).element;
}

/**
 * @param {string} topic
 * @param {Partition} partition
 */
function movePartition(topic, { partition, replicas }) {
  const brokers = input('brokers', { required: true, value: replicas.join(', '), pattern: numberListPattern });
  openPlan({
    title: `Move ${topic}-${partition}`,
    fields: field('Brokers', brokers, 'Their IDs, with commas between them. The first one is the preferred leader.'),
    goal: () => ({ goal: 'given', moves: [{ topic, partition, to: parseNumbers(brokers.value) }] }),
  });
}

/** @param {Topic} topic */
function changeReplicas({ name, replicas }) {
  const wanted = input('replicas', { type: 'number', required: true, min: 1, value: replicas });
  openPlan({
    title: `Change the replicas of ${name}`,
    fields: field('Replicas of each partition', wanted),
    goal: () => ({ goal: 'replication', topic: name, replicas: wanted.value }),
    setsReplicas: true,
  });
}

/**
 * @param {Topic} topic
 * @param {() => unknown} onDone
 */
function addPartitions({ name, partition_count: present }, onDone) {
  const total = input('partitions', { type: 'number', required: true, min: present + 1, value: present + 1 });
  openDialog({
    title: `Add partitions to ${name}`,
    body: field('Partitions in all', total, 'Partitions cannot be removed again. Keys then map to other partitions than before.'),
    confirm: 'Add',
    async submit() {
      await post('topic/grow', { name, partitions: total.value });
      toast(`Topic ${name} has ${total.value} partitions.`);
      onDone();
    },
  });
}

/** @type {Tab} */
function partitions(signal, name) {
  /** @type {Topic} */
  let topic;
  /** @param {Partition} partition */
  const replicaCell = ({ replicas, in_sync: inSync, state }) => h('div', { class: 'row tight' }, replicas.map((id) => {
    if (inSync.includes(id)) return badge(String(id));
    return state === 'ok' ? badge(`${id} copying`, 'info') : badge(`${id} behind`, 'warn');
  }));
  /** @param {Partition} partition */
  const stateCell = (partition) => {
    const { state, problem } = partition;
    if (state === 'ok') return inSyncState(partition, problem, topic.is_checked);
    return state === 'offline' ? badge('Offline', 'bad') : badge('Under-replicated', 'warn');
  };
  /** @type {Table<Partition>} */
  const table = new Table({
    columns: [
      { title: 'Partition', cell: (each) => each.partition, order: (each) => each.partition },
      textColumn('State', (each) => each.state, stateCell),
      { title: 'Leader', cell: ({ leader }) => (leader < 0 ? none : link(['cluster', leader], `Broker ${leader}`)), order: (each) => each.leader },
      { title: 'Replicas', cell: replicaCell },
      numberColumn('First offset', (each) => each.start),
      numberColumn('Next offset', (each) => each.end),
      numberColumn('Records', (each) => each.records),
      sizeColumn(),
      { title: '', cell: (each) => action(`Move partition ${each.partition}`, () => movePartition(name, each), { symbol: 'moves', style: 'quiet' }) },
    ],
  });
  const tableCard = card('Partitions', table.element, [
    action('Change replicas', () => changeReplicas(topic)),
    action('Add partitions', () => addPartitions(topic, content.refresh), { symbol: 'plus' }),
  ]);
  /** @param {Topic} loaded */
  const show = (loaded) => {
    topic = loaded;
    table.show(topic.partitions);
    return tableCard;
  };
  const content = live(signal, { load: () => loadTopic(signal, name), show, everyMs: 5000 });
  return content.element;
}

/** @type {[part: string, label: string, content: Tab][]} */
const topicTabs = [
  ['', 'Overview', overview],
  ['records', 'Records', recordBrowser],
  ['partitions', 'Partitions', partitions],
  ['settings', 'Settings', (signal, name) => settingsCard(signal, 'topic', name)],
  ['acls', 'ACLs', aclCard],
];

/** @param {View} view */
export function topicPage({ parts: [name = '', tab = ''], signal }) {
  const empty = () => confirmDialog({
    title: `Delete all records of ${name}?`,
    text: 'The topic and its settings stay. The records cannot be restored.',
    name,
    confirm: 'Delete the records',
    async submit() {
      await post('topic/empty', { name });
      toast(`Deleted the records of ${name}.`);
      reload();
    },
  });
  const remove = () => confirmDialog({
    title: `Delete topic ${name}?`,
    text: 'Its records and the offsets of its groups cannot be restored.',
    name,
    confirm: 'Delete the topic',
    async submit() {
      await post('topic/delete', { name });
      toast(`Deleted topic ${name}.`);
      go(['topics']);
    },
  });
  const actions = [
    action('Empty', empty, { style: 'danger' }),
    action('Delete', remove, { symbol: 'trash', style: 'danger' }),
    produceAction(signal, name),
  ];
  const [part, , content] = topicTabs.find(([each]) => each === tab) ?? ['', '', overview];
  return page({ title: name, parent: ['Topics', 'topics'], actions },
    tabs(['topics', name], topicTabs.map(([each, label]) => [each, label]), part), content(signal, name));
}
