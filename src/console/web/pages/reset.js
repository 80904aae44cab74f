// The dialog that resets the offsets of a group. It applies exactly the offsets of its preview.

import { post } from '../lib/api.js';
import { numberListPattern, openDialog, parseNumbers, toast } from '../lib/dialogs.js';
import { fill, h } from '../lib/dom.js';
import { count, dateTime, plural, sum } from '../lib/format.js';
import { numberColumn, Table, textColumn } from '../lib/table.js';
import { card, field, input, notice, reveal, select } from '../lib/widgets.js';

/** @param {{ members: number, steps: ResetStep[] }} plan */
function previewOf({ members, steps }) {
  if (steps.length === 0) return notice('warn', 'The group has no offsets there. Name a topic, and choose a target other than a shift.');
  const adjusted = steps.filter((step) => step.notice).length;
  /** @type {Table<ResetStep>} */
  const table = new Table({
    pageSize: 6,
    columns: [
      textColumn('Topic', (step) => step.topic),
      numberColumn('Partition', (step) => step.partition, String),
      numberColumn('Now', (step) => step.committed),
      numberColumn('After the reset', (step) => step.offset),
      numberColumn('New lag', (step) => step.lag),
    ],
  });
  return [
    members > 0
      ? notice('warn', `The group has ${plural(members, 'member')}. Stop them before the reset.`)
      : notice('info', `The group will have ${plural(sum(steps.map((step) => step.lag)) ?? 0, 'record')} to read in these partitions.`),
    adjusted > 0 && notice('warn', `The target is outside of the log for ${count(adjusted)} of these partitions. Their offsets are set to the start or end of the log, whichever is nearer.`),
    card(null, table.show(steps)),
  ];
}

/**
 * @param {string} name
 * @param {string[]} topics those that the group has offsets of
 * @param {() => unknown} onDone
 */
export function openReset(name, topics, onDone) {
  const to = select('to', [['earliest', 'The earliest record'], ['latest', 'The end'], ['time', 'A time'], ['offset', 'An offset'], ['shift', 'A shift']]);
  const time = input('time', { type: 'datetime-local', step: 1, required: true, value: dateTime(Date.now() - 3_600_000).slice(0, 19) });
  const offset = input('offset', { required: true, inputmode: 'numeric', pattern: String.raw`\d{1,19}` });
  const shift = input('shift', { required: true, pattern: String.raw`-?\d{1,19}`, placeholder: '-100 goes back' });
  const topic = input('topic', { list: 'group-topics', placeholder: 'All of the group' });
  const partitions = input('partitions', { pattern: numberListPattern, placeholder: 'All' });
  const valueFields = { time: field('Local time', time), offset: field('Offset', offset), shift: field('Records', shift) };
  const partitionField = field('Partitions', partitions);
  const preview = h('div', { class: 'stack' });
  /** @type {ResetStep[]} */
  let steps = [];
  let edits = 0;

  const forget = () => {
    steps = [];
    edits += 1;
    for (const [kind, each] of Object.entries(valueFields)) reveal(each, to.value === kind);
    reveal(partitionField, topic.value !== '');
    preview.hidden = true;
    main.className = 'button primary';
    fill(main, 'Preview');
  };
  const makePlan = async () => {
    const planned = edits;
    const value = { time: Date.parse(time.value), offset: offset.value, shift: shift.value }[to.value];
    const plan = await post('group/plan', { name, to: to.value, value, topic: topic.value.trim() || null, partitions: parseNumbers(partitions.value) });
    if (planned !== edits) return false;
    fill(preview, previewOf(plan));
    preview.hidden = false;
    if (plan.members > 0 || plan.steps.length === 0) return false;
    ({ steps } = plan);
    main.className = 'button destructive';
    fill(main, `Reset ${plural(steps.length, 'offset')}`);
    return false;
  };
  const apply = async () => {
    await post('group/reset', { name, steps });
    toast(`Reset ${plural(steps.length, 'offset')}.`);
    onDone();
  };
  const { form, main } = openDialog({
    title: `Reset the offsets of ${name}`,
    isWide: true,
    body: [
      h('div', { class: 'fields' }, field('Reset to', to), Object.values(valueFields), field('Topic', topic), partitionField),
      h('datalist', { id: 'group-topics' }, topics.map((value) => h('option', { value }))),
      preview,
    ],
    confirm: 'Preview',
    submit: () => (steps.length ? apply() : makePlan()),
  });
  form.addEventListener('input', forget);
  to.addEventListener('change', forget);
  forget();
}
