// The first page: health, throughput, brokers and controllers.

import { denied, get } from '../lib/api.js';
import { fill, h } from '../lib/dom.js';
import { bytes, count, duration, none, sum } from '../lib/format.js';
import { live } from '../lib/live.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { badge, card, link, meter, notice, page, stats } from '../lib/widgets.js';
import { throughputCharts } from './throughput.js';

/** @import { View } from '../lib/location.js' */

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Cluster>}
 */
export async function loadCluster(signal) {
  const cluster = await get('cluster', { is_limited: denied.cluster }, signal);
  denied.cluster = cluster.is_limited;
  return cluster;
}

/** @param {Directory | undefined} disk */
export function diskUse(disk) {
  if (disk?.has_failed) return badge('Failed', 'bad');
  if (!disk || disk.total_bytes <= 0) return none;
  const share = 1 - disk.free_bytes / disk.total_bytes;
  return h('div', { class: 'row tight nowrap' }, meter(share, 'Disk in use', share > 0.9 ? 'bad' : ''),
    h('span', { class: 'muted small' }, ` ${bytes(disk.free_bytes)} free`));
}

/**
 * Without a quorum no broker gets fenced, so a running one must also have reported its disks.
 * @param {Broker} broker
 */
function isRunning(broker) {
  return !broker.is_fenced && (denied.cluster || broker.directories !== undefined);
}

/** @param {Broker} broker */
export function brokerState(broker) {
  return isRunning(broker) ? badge('Running', 'good') : badge(broker.is_fenced ? 'Fenced' : 'Unreachable', 'bad');
}

/** @param {Broker} broker */
function worstDisk({ directories = [] }) {
  const freeShare = (/** @type {Directory} */ disk) => (disk.has_failed ? -1 : disk.free_bytes / disk.total_bytes);
  return [...directories].sort((a, b) => freeShare(a) - freeShare(b))[0];
}

/** @param {Problem} problem */
function problemNotice({ kind, is_notice: isNotice, message, remedy, partitions, partition_count: total }) {
  const isOutage = /offline|failed|full|no-|min-isr|unreachable/.test(kind) && kind !== 'check-failed';
  return notice(isNotice ? 'info' : isOutage ? 'bad' : 'warn', [
    h('p', {}, h('strong', {}, message)),
    h('p', { class: 'detail' }, remedy),
    total > 0 && h('p', { class: 'row small' },
      partitions.map(({ topic, partition }) => link(['topics', topic, 'partitions'], `${topic}-${partition}`)),
      total > partitions.length && `and ${count(total - partitions.length)} more`),
  ]);
}

/** @param {AbortSignal} signal */
function health(signal) {
  return live(signal, {
    everyMs: 30_000,
    load: () => get('health', {}, signal),
    show: (/** @type {Problem[]} */ problems) => h('div', { class: 'problems' },
      problems.every((each) => each.is_notice)
        && notice('good', [h('strong', {}, 'The cluster is healthy.'), ' Controllers, brokers, disks, partitions and transactions have no problems.']),
      problems.map(problemNotice)),
  });
}

/**
 * @param {number} own
 * @param {number} internal
 */
function withInternal(own, internal) {
  return [count(own), internal > 0 && h('span', { class: 'muted small nowrap' }, ` + ${count(internal)} internal`)];
}

/** @param {Cluster} cluster */
function summary(cluster) {
  const { brokers, offline, under_replicated: underReplicated } = cluster;
  const running = brokers.filter(isRunning).length;
  return stats(
    ['Brokers running', `${running} of ${brokers.length}`, running < brokers.length ? 'warn' : ''],
    ['Topics', withInternal(cluster.topics, cluster.internal_topics)],
    ['Partitions', withInternal(cluster.partitions, cluster.internal_partitions)],
    ['Under-replicated', count(underReplicated), underReplicated ? 'warn' : ''],
    ['Offline', count(offline), offline ? 'bad' : '']);
}

/** @returns {Table<Broker>} */
function brokerTable() {
  return new Table({
    columns: [
      { title: 'Broker', cell: (broker) => link(['cluster', broker.id], `Broker ${broker.id}`), order: (broker) => broker.id },
      { title: 'State', cell: brokerState },
      textColumn('Address', (broker) => broker.address),
      textColumn('Rack', (broker) => broker.rack ?? none),
      numberColumn('Leaders', (broker) => broker.leaders),
      numberColumn('Replicas', (broker) => broker.replicas),
      numberColumn('Size', (broker) => sum(broker.directories?.map((disk) => disk.bytes) ?? []), bytes),
      { title: 'Disk', cell: (broker) => diskUse(worstDisk(broker)) },
    ],
  });
}

/** @returns {Table<QuorumReplica>} */
function quorumTable() {
  /** @type {Record<string, string>} */
  const roles = { leader: 'Active controller', voter: 'Voter', observer: 'Observer' };
  return new Table({
    columns: [
      { title: 'Node', cell: ({ node }) => `Node ${node}`, order: ({ node }) => node },
      { title: 'Role', cell: ({ role }) => badge(roles[role] ?? role, role === 'leader' ? 'info' : '') },
      numberColumn('Records behind', ({ lag }) => lag),
      numberColumn('Last contact', (replica) => replica.last_fetch_age_ms, (ms) => (ms === null ? 'never' : ms < 2000 ? 'now' : `${duration(ms)} ago`)),
    ],
  });
}

/** @param {View} view */
export function clusterPage({ signal }) {
  const note = h('span', {}, ' ');
  const problems = h('div');
  const charts = throughputCharts(signal);
  const brokers = brokerTable();
  const quorum = quorumTable();
  const brokerCard = card('Brokers', brokers.element);
  const quorumCard = card('Metadata quorum', quorum.element);
  /** @type {ReturnType<typeof live> | undefined} */
  let checks;
  let lastSigns = '';

  /** @param {Cluster} cluster */
  const show = (cluster) => {
    if (!lastSigns) fill(note, 'ID ', h('span', { class: 'mono' }, cluster.id));
    // The health check is expensive, so it runs seldom unless the cluster changes.
    const signs = JSON.stringify([cluster.offline, cluster.under_replicated, !cluster.quorum, cluster.brokers.map((each) => [each.is_fenced, isRunning(each)])]);
    if (signs !== lastSigns) checks?.refresh();
    lastSigns = signs;
    problems.classList.toggle('degraded', cluster.offline > 0 || !cluster.quorum || !cluster.brokers.every(isRunning));
    if (cluster.is_limited) {
      fill(problems, notice('info', 'You see only your own topics. Health, disks and the quorum need the right to describe the cluster.'));
    } else if (!checks) {
      checks = health(signal);
      fill(problems, checks.element);
    }
    brokers.show(cluster.brokers);
    quorum.show(cluster.quorum?.replicas ?? []);
    return [summary(cluster), problems, charts, brokerCard, cluster.quorum && quorumCard];
  };
  return page({ title: 'Cluster', note }, live(signal, { load: () => loadCluster(signal), show, everyMs: 5000 }).element);
}
