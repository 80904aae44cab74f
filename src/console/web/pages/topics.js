// The list of topics.

import { get, getWithSizes, post } from '../lib/api.js';
import { openDialog, parsePairs, toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { bytes, count, settingValue, sum } from '../lib/format.js';
import { live } from '../lib/live.js';
import { go, parameter, setParameters } from '../lib/location.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { action, badge, card, checkbox, emptyState, field, input, link, page, select } from '../lib/widgets.js';

/** @import { View } from '../lib/location.js' */
/** @typedef {TopicSummary & { lags: (number | null)[] | null }} TopicRow with the lag of each of its groups */

/** @param {Sized} log a topic or a partition */
export function tieredSize({ bytes: local, remote_bytes: remote }) {
  if (remote === undefined) return bytes(local);
  return [h('span', { class: 'nowrap' }, bytes(local)), h('div', { class: 'muted small nowrap' }, `${bytes(remote)} remote`)];
}

/** @returns {import('../lib/table.js').Column<Sized>} */
export function sizeColumn() {
  return { ...numberColumn('Size', (/** @type {Sized} */ log) => log.bytes), cell: tieredSize };
}

/**
 * Returns the state of a topic or partition whose replicas are in sync.
 * @param {{ records: number | null }} log without records if the leaders did not report their offsets
 * @param {string | null | undefined} problem the kind of its first problem
 * @param {boolean} isChecked whether mirrors, remote storage and tables were checked
 */
export function inSyncState({ records }, problem, isChecked) {
  if (problem?.startsWith('table')) return badge('Table problem', 'warn');
  if (problem) return badge(problem.startsWith('mirror') ? 'Mirror problem' : 'Remote storage problem', 'warn');
  if (records === null) return badge('Unknown', 'warn');
  return isChecked ? badge('Healthy', 'good') : badge('In sync');
}

/** @param {TopicSummary} topic */
export function topicState(topic) {
  const { offline, under_replicated: underReplicated, problems, is_checked: isChecked } = topic;
  if (offline) return badge(`${count(offline)} offline`, 'bad');
  return underReplicated ? badge(`${count(underReplicated)} under-replicated`, 'warn') : inSyncState(topic, problems[0]?.kind, isChecked);
}

function createTopic() {
  const name = input('name', { required: true, maxlength: 249, pattern: String.raw`[A-Za-z0-9._\-]+` });
  const partitions = input('partitions', { type: 'number', min: 1, placeholder: 'Default' });
  const replicas = input('replicas', { type: 'number', min: 1, placeholder: 'Default' });
  const policy = select('policy', [['', 'Default'], ['delete', 'Delete old records'], ['compact', 'Keep the last of each key']]);
  const retention = select('retention', [['', 'Default'], ['3600000', '1 hour'], ['86400000', '1 day'], ['604800000', '7 days'], ['2592000000', '30 days'], ['-1', 'Forever']]);
  const others = h('textarea', { name: 'settings', rows: 2, placeholder: 'min.insync.replicas=2', spellcheck: 'false' });
  openDialog({
    title: 'Create a topic',
    body: [
      field('Name', name, 'Letters, digits, dots, hyphens and underscores.'),
      h('div', { class: 'fields' }, field('Partitions', partitions), field('Replicas', replicas)),
      h('div', { class: 'fields' }, field('Cleanup', policy), field('Retention', retention)),
      field('Other settings', others, 'One name=value on each line. Times and sizes may have a unit: 7d, 1GiB.'),
    ],
    confirm: 'Create',
    async submit() {
      const chosen = Object.entries({ 'cleanup.policy': policy.value, 'retention.ms': retention.value }).filter(([, value]) => value);
      const configs = [...new Map([...chosen, ...parsePairs(others.value)])].map(([key, value]) => ({ key, value: settingValue(key, value) }));
      await post('topic/create', { name: name.value, partitions: partitions.value || null, replicas: replicas.value || null, configs });
      toast(`Created topic ${name.value}.`);
      go(['topics', name.value]);
    },
  });
}

/** @param {View} view */
export function topicsPage({ signal }) {
  /** @type {TopicSummary[]} */
  let topics = [];
  /** @type {Map<string, (number | null)[]> | null} */
  let lags = null;
  const withInternal = input('internal', { checked: parameter('internal') === 'true' });
  /** @type {Table<TopicRow>} */
  const table = new Table({
    filter: { label: 'Filter topics', text: (topic) => topic.name },
    tools: checkbox('Show internal topics', withInternal),
    empty: emptyState('topics', 'No topics', 'There are none yet, or you may not see them.', action('Create a topic', createTopic)),
    columns: [
      textColumn('Topic', ({ name }) => name, (topic) => [link(['topics', topic.name]), ' ', topic.is_internal && badge('Internal'), topic.is_read_only && badge('Read-only')]),
      { title: 'State', cell: topicState, order: (topic) => -(topic.offline * 1e6 + topic.under_replicated + topic.problems.length / 100) },
      numberColumn('Partitions', (topic) => topic.partition_count),
      numberColumn('Replicas', (topic) => topic.replicas),
      numberColumn('Records', (topic) => topic.records),
      sizeColumn(),
      numberColumn('Groups', (topic) => topic.lags?.length),
      numberColumn('Lag', (topic) => sum(topic.lags ?? [])),
    ],
  });
  const tableCard = card(null, table.element);
  const show = () => {
    table.show(topics.filter((topic) => withInternal.checked || !topic.is_internal).map((topic) => ({ ...topic, lags: lags && (lags.get(topic.name) ?? []) })));
    return tableCard;
  };
  withInternal.addEventListener('change', () => {
    setParameters({ internal: withInternal.checked ? 'true' : '' });
    show();
  });

  // The list does not wait for the groups, and does without them if they cannot be loaded.
  const loadLags = async () => {
    /** @type {GroupSummary[] | null} */
    const groups = await get('groups', {}, signal).catch(() => null);
    lags = groups && new Map();
    for (const { name, lag } of groups?.flatMap((group) => group.topics) ?? []) lags?.set(name, [...lags.get(name) ?? [], lag]);
    show();
  };
  const load = async () => {
    ({ topics } = await getWithSizes('topics', {}, signal));
    loadLags();
  };
  return page({ title: 'Topics', actions: action('Create a topic', createTopic, { symbol: 'plus', style: 'primary' }) },
    live(signal, { load, show, everyMs: 10_000 }).element);
}
