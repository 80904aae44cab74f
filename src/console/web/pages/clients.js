// The connected clients.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { byteRate, none } from '../lib/format.js';
import { live } from '../lib/live.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { badge, card, emptyState, notice, page } from '../lib/widgets.js';
import { topicLinks } from './groups.js';

/** @import { View } from '../lib/location.js' */

/** @param {ConnectedClient} client */
function softwareOf({ software, version }) {
  return `${software} ${version}`.trim() || none;
}

/** @param {number} bytes */
function rateText(bytes) {
  return bytes > 0 ? byteRate(bytes) : none;
}

/** @param {View} view */
export function clientsPage({ signal }) {
  /** @type {Table<ConnectedClient>} */
  const table = new Table({
    filter: {
      label: 'Filter by client, user, address or topic',
      text: (each) => [each.client_id, each.user, each.address, softwareOf(each), ...each.writes, ...each.reads].join(' '),
    },
    empty: emptyState('user', 'No clients', 'No client is connected.'),
    columns: [
      textColumn('Client id', (each) => each.client_id, (each) => [each.client_id || none, each.throttled && [' ', badge('Throttled', 'warn')]]),
      textColumn('User', (each) => each.user.replace(/^User:/, '')),
      textColumn('Address', (each) => each.address),
      textColumn('Software', softwareOf),
      numberColumn('Connections', (each) => each.connections),
      { title: 'Writes', cell: (each) => topicLinks(each.writes) },
      { ...numberColumn('In', (each) => each.write_bytes_per_second), cell: (each) => rateText(each.write_bytes_per_second) },
      { title: 'Reads', cell: (each) => topicLinks(each.reads) },
      { ...numberColumn('Out', (each) => each.read_bytes_per_second), cell: (each) => rateText(each.read_bytes_per_second) },
    ],
  });
  const tableCard = card(null, table.element);
  /** @param {Clients} loaded */
  const show = ({ clients, missing_brokers: missing }) => {
    table.show(clients);
    return [h('div', { hidden: missing.length === 0 }, notice('warn', `The clients of these brokers are missing: ${missing.join(', ')}.`)), tableCard];
  };
  return page({ title: 'Clients' }, live(signal, { load: () => get('clients', {}, signal), show, everyMs: 5000 }).element);
}
