// The replicas that are moving between brokers.

import { get, post } from '../lib/api.js';
import { confirmDialog, openDialog, toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { bytes, plural } from '../lib/format.js';
import { live } from '../lib/live.js';
import { Table } from '../lib/table.js';
import { action, card, emptyState, meter, notice, page } from '../lib/widgets.js';
import { balancerCard } from './balancer.js';
import { moveColumns, openPlan } from './move-plan.js';

/** @import { View } from '../lib/location.js' */

/** @param {Move} move */
function progressCell({ bytes: total, missing_bytes: missing = 0 }) {
  return h('div', { class: 'row tight nowrap' }, meter(total ? 1 - missing / total : 0, 'Copied'),
    h('span', { class: 'muted small' }, ` ${bytes(missing)} left`));
}

/** @param {View} view */
export function movesPage({ signal }) {
  /** @param {Move} [move] without one, all */
  const cancel = (move) => confirmDialog({
    title: move ? `Cancel the move of ${move.topic}-${move.partition}?` : 'Cancel all moves?',
    text: 'The replicas stay where they were. The data that has been copied so far is deleted.',
    confirm: move ? 'Cancel the move' : 'Cancel the moves',
    async submit() {
      await post('moves/cancel', { moves: move ? [move] : [] });
      toast('Cancelled.');
      content.refresh();
    },
  });
  const finish = () => openDialog({
    title: 'Finish the moves',
    body: h('p', {}, 'This removes the throttle of moves that have ended, and makes the first replica of each partition its leader.'),
    confirm: 'Finish',
    async submit() {
      await post('moves/finish');
      toast('Finished.');
      content.refresh();
    },
  });

  const cancelAll = action('Cancel all', () => cancel(), { style: 'danger' });
  /** @type {Table<Move>} */
  const table = new Table({
    columns: [
      ...moveColumns,
      { title: 'Progress', cell: progressCell },
      { title: '', cell: (move) => action(`Cancel the move of ${move.topic}-${move.partition}`, () => cancel(move), { symbol: 'undo', style: 'quiet' }) },
    ],
    empty: emptyState('moves', 'No replica is moving', 'Balance the cluster here, or move replicas from the page of a topic or a broker.'),
  });
  const tableCard = card('Running moves', table.element, cancelAll);
  const showBalancer = balancerCard();

  /** @param {[RunningMoves, Balancer | null]} loaded */
  const show = ([{ moves, misled, throttle }, balancer]) => {
    table.show(moves);
    if (cancelAll) cancelAll.hidden = moves.length === 0;
    const limit = throttle && `Copying is throttled to ${bytes(Number(throttle))}/s for each broker.`;
    const leaders = misled > 0 && ` ${plural(misled, 'partition')} can return to the preferred leader.`;
    const banner = moves.length ? limit && notice('info', limit) : (limit || leaders) && notice('warn', [limit, leaders], action('Finish', finish));
    return [h('div', { hidden: !banner }, banner), tableCard, showBalancer(balancer)];
  };
  const load = () => Promise.all([get('moves', {}, signal), get('balancer', {}, signal).catch(() => null)]);
  const content = live(signal, { load, show, everyMs: 2000 });
  const balance = () => openPlan({ title: 'Balance the cluster', goal: () => ({ goal: 'balance' }) });
  return page({ title: 'Moves', note: 'Replicas on their way to other brokers', actions: action('Balance the cluster', balance, { symbol: 'moves', style: 'primary' }) },
    content.element);
}
