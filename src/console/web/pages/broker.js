// One broker: its disks and settings.

import { ApiError } from '../lib/api.js';
import { h, patch } from '../lib/dom.js';
import { bytes, count, none } from '../lib/format.js';
import { live } from '../lib/live.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { action, badge, card, page, stats } from '../lib/widgets.js';
import { brokerState, diskUse, loadCluster } from './cluster.js';
import { openPlan } from './move-plan.js';
import { settingsCard } from './settings.js';

/** @import { View } from '../lib/location.js' */

/** @param {View} view */
export function brokerPage({ parts: [id = ''], signal }) {
  /** @type {Table<Directory>} */
  const disks = new Table({
    columns: [
      textColumn('Path', (disk) => disk.path, (disk) => [h('span', { class: 'mono' }, disk.path), ' ', disk.is_cordoned && badge('Cordoned', 'warn')]),
      numberColumn('Partitions’ size', (disk) => disk.bytes, bytes),
      numberColumn('Capacity', (disk) => disk.total_bytes, bytes),
      { title: 'Disk', cell: diskUse },
    ],
  });
  const note = h('span', { class: 'mono' });
  const diskCard = card('Log directories', disks.element);
  /** @type {HTMLElement | undefined} */
  let settings;

  const load = async () => {
    const broker = (await loadCluster(signal)).brokers.find((each) => String(each.id) === id);
    if (!broker) throw new ApiError(404, `there is no broker ${id}`);
    return broker;
  };
  /** @param {Broker} broker */
  const show = (broker) => {
    patch(note, broker.address);
    disks.show(broker.directories ?? []);
    if (!broker.is_fenced) settings ??= settingsCard(signal, 'broker', id);
    return [
      stats(['State', brokerState(broker)], ['Rack', broker.rack ?? none],
        ['Leaders', count(broker.leaders)], ['Replicas', count(broker.replicas)]),
      broker.directories && diskCard,
      settings,
    ];
  };
  const drain = () => openPlan({ title: `Move all replicas off broker ${id}`, goal: () => ({ goal: 'drain', broker: id }) });
  return page({ title: `Broker ${id}`, parent: ['Cluster', 'cluster'], note, actions: action('Move replicas away', drain, { symbol: 'moves' }) },
    live(signal, { load, show, everyMs: 5000 }).element);
}
