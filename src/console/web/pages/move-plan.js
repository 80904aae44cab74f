// The dialog that shows a plan of moves before it starts them.

import { post } from '../lib/api.js';
import { openDialog, toast } from '../lib/dialogs.js';
import { fill, h } from '../lib/dom.js';
import { bytes, count, plural, sum } from '../lib/format.js';
import { go } from '../lib/location.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { card, field, input, link, notice, skeleton } from '../lib/widgets.js';

/** @import { Column } from '../lib/table.js' */

/** @type {Column<Move>[]} */
export const moveColumns = [
  textColumn('Topic', ({ topic }) => topic, ({ topic }) => link(['topics', topic, 'partitions'], topic)),
  numberColumn('Partition', (move) => move.partition, String),
  { title: 'From', cell: (move) => move.from.join(', ') },
  { title: 'To', cell: (move) => move.to.join(', ') },
  numberColumn('To copy', (move) => move.bytes, bytes),
];

/** @param {MovePlan} plan */
function planView({ moves, brokers }) {
  if (moves.length === 0) return notice('good', 'Nothing has to move.');
  const change = (/** @type {number} */ from, /** @type {number} */ to) => (from === to ? count(to) : `${count(from)} → ${count(to)}`);
  /** @type {Table<BrokerLoad>} */
  const loads = new Table({
    pageSize: 6,
    columns: [
      { title: 'Broker', cell: ({ id }) => `Broker ${id}` },
      { title: 'Replicas', isNumber: true, cell: (load) => change(load.replicas, load.new_replicas) },
      { title: 'Leaders', isNumber: true, cell: (load) => change(load.leaders, load.new_leaders) },
    ],
  });
  return [
    notice('info', `The plan has ${plural(moves.length, 'move')} and copies ${bytes(sum(moves.map((move) => move.bytes)))}.`),
    card(null, loads.show(brokers)),
    card(null, new Table({ columns: moveColumns, pageSize: 5 }).show(moves)),
  ];
}

/**
 * @param {{ title: string, fields?: HTMLElement, goal: () => object, setsReplicas?: boolean }} options without fields, the plan is
 *   made at once; setsReplicas: the user has named the number of replicas, so the plan may remove some
 */
export function openPlan({ title, fields, goal, setsReplicas = false }) {
  const preview = h('div', { class: 'stack', hidden: true });
  const throttle = input('throttle', { type: 'number', min: 0.001, step: 'any', placeholder: 'No limit' });
  const throttleField = field('Throttle in MiB/s', throttle, 'For each broker. It stays until you finish or cancel the moves.');
  /** @type {Move[]} */
  let moves = [];
  let edits = 0;

  const forget = () => {
    moves = [];
    edits += 1;
    preview.hidden = throttleField.hidden = true;
    fill(main, 'Preview');
  };
  const makePlan = async () => {
    const planned = edits;
    fill(preview, skeleton());
    preview.hidden = false;
    /** @type {MovePlan} */
    const plan = await post('moves/plan', goal()).finally(() => { preview.hidden = true; });
    if (planned !== edits) return false;
    moves = plan.moves;
    fill(preview, planView(plan));
    preview.hidden = false;
    throttleField.hidden = moves.length === 0;
    if (moves.length) fill(main, `Start ${plural(moves.length, 'move')}`);
    return false;
  };
  const start = async () => {
    await post('moves/start', {
      moves, fewer_replicas: setsReplicas, throttle: throttle.value ? Math.round(throttle.valueAsNumber * 2 ** 20) : null,
    });
    toast(`Started ${plural(moves.length, 'move')}.`);
    go(['moves']);
  };
  const { main, attempt } = openDialog({
    title, isWide: true, body: [fields, preview, throttleField], confirm: 'Preview', submit: () => (moves.length ? start() : makePlan()),
  });
  forget();
  if (fields) fields.addEventListener('input', forget);
  else attempt(makePlan);
}
