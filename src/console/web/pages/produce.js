// The dialogs that write a record.

import { post, session } from '../lib/api.js';
import { openDialog, parsePairs, toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { field, input, notice, reveal, select } from '../lib/widgets.js';

/**
 * The topics that a mirror keeps from being written, as of their last load.
 * @type {Set<string>}
 */
export const readOnlyTopics = new Set();

/** @param {PartitionName & { offset: string }} place */
function announce({ topic, partition, offset }) {
  toast(`Wrote offset ${offset} of ${topic}-${partition}.`);
  dispatchEvent(new Event('produced'));
}

function partitionInput() {
  return input('partition', { type: 'number', min: 0, placeholder: 'By the key' });
}

/**
 * @param {'Key' | 'Value'} title
 * @param {string} topic
 * @param {RecordField | null | undefined} original undefined for a new record
 */
function fieldEditor(title, topic, original) {
  const name = title.toLowerCase();
  const formats = [['text', 'Text'], ['hex', 'Hex'], ['schema', 'JSON, encoded by a schema'], ['null', 'Null']]
    .filter(([each]) => each !== 'schema' || session.has_registry);
  const initial = original === null ? 'null' : original?.schema ? 'schema' : original?.format;
  const format = select(`${name}-format`, /** @type {[string, string][]} */ (formats), initial);
  const text = h('textarea', { name, rows: title === 'Key' ? 1 : 6, spellcheck: 'false' }, original?.text);
  // A GUID cannot be kept, because the new record names its schema by an id.
  const id = /^\d+$/.test(original?.schema ?? '') ? original?.schema : undefined;
  const subject = input(`${name}-subject`, id ? { placeholder: `Keep schema ${id}` } : { required: true, value: `${topic}-${name}` });
  const message = input(`${name}-message`, { placeholder: 'The first one', value: original?.message });
  const textField = field(title, text);
  const schemaFields = [field('Subject, in its latest version', subject), field('Message, for Protobuf', message)];
  const adjust = () => {
    reveal(textField, format.value !== 'null');
    for (const each of schemaFields) reveal(each, format.value === 'schema');
  };
  format.addEventListener('change', adjust);
  adjust();
  // Most new records without a key are meant to have none.
  const isNull = () => format.value === 'null' || (title === 'Key' && !original && text.value === '');
  return {
    elements: [h('div', { class: 'fields thirds' }, field(`${title} format`, format), schemaFields), textField],
    read: () => (isNull() ? null : { format: format.value, text: text.value, subject: subject.value || null, id, message: message.value }),
  };
}

/**
 * @param {string} topic
 * @param {KafkaRecord} [original]
 */
export function openProducer(topic, original) {
  const key = fieldEditor('Key', topic, original?.key);
  const value = fieldEditor('Value', topic, original?.value);
  const editable = original?.headers.filter((header) => header.value?.format === 'text' && /^[^=\r\n]+$/.test(header.name.text) && !/[\r\n]|^\s|\s$/.test(header.value.text)) ?? [];
  const headers = h('textarea', { name: 'headers', rows: 2, spellcheck: 'false' }, editable.map((header) => `${header.name.text}=${header.value?.text}`).join('\n'));
  const partition = partitionInput();
  const hasNumber = [original?.key, original?.value].some((each) => each?.format === 'number');
  openDialog({
    title: `Produce a record to ${topic}`,
    isWide: true,
    body: [
      original && original.header_count > editable.length && notice('warn', 'Headers that are binary, or have line breaks or outer spaces, are left out. Resend keeps them.'),
      [original?.key, original?.value].some((each) => each?.text.includes('\r')) && notice('warn', 'Carriage returns become line feeds. Resend keeps them.'),
      hasNumber && notice('warn', 'Numbers are sent as text. To edit their bytes, show the record as hex.'),
      key.elements,
      value.elements,
      h('div', { class: 'fields' }, field('Headers', headers, 'One name=value on each line.'), field('Partition', partition)),
    ],
    confirm: 'Produce',
    async submit() {
      const pairs = parsePairs(headers.value).map(([name, text]) => ({ name, value: text }));
      announce(await post('record/produce', { topic, partition: partition.value || null, key: key.read(), value: value.read(), headers: pairs }));
    },
  });
}

/** @param {PartitionName & { offset: string }} place */
export function openResend(place) {
  const topic = input('topic', { required: true, value: readOnlyTopics.has(place.topic) ? '' : place.topic });
  const partition = partitionInput();
  openDialog({
    title: `Resend offset ${place.offset} of ${place.topic}-${place.partition}`,
    body: [
      h('p', { class: 'muted' }, 'The copy has the same key, value and headers, byte for byte, and the present time.'),
      h('div', { class: 'fields' }, field('To topic', topic), field('Partition', partition)),
    ],
    confirm: 'Resend',
    submit: async () => announce(await post('record/copy', { ...place, to: { topic: topic.value, partition: partition.value || null } })),
  });
}
