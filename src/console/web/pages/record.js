// One record in the browser: its row, and its details below it.

import { get, urlOf } from '../lib/api.js';
import { toast } from '../lib/dialogs.js';
import { fill, h, icon } from '../lib/dom.js';
import { bytes, count, dateTime, sentence } from '../lib/format.js';
import { codeBlock } from '../lib/json.js';
import { href } from '../lib/location.js';
import { action, badge, button } from '../lib/widgets.js';
import { openProducer, openResend, readOnlyTopics } from './produce.js';

/** @typedef {{ topic: string, key_decoder: string, value_decoder: string }} Source */

/** @type {Record<string, string>} */
const formatNames = { text: 'Text', hex: 'Hex', number: 'Number', AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @param {RecordField | null} field */
function preview(field) {
  if (!field?.text) return h('span', { class: 'muted' }, field ? 'empty' : 'null');
  return h('span', { class: field.format === 'hex' ? 'mono muted' : 'mono' }, field.text.slice(0, 300));
}

/**
 * @param {string} title
 * @param {RecordField | null} field
 * @param {string} url of its bytes
 */
function part(title, field, url) {
  const label = `Download the ${title.toLowerCase()}`;
  return h('div', { class: 'part' },
    h('div', { class: 'row' }, h('h3', {}, title), field ? [
      badge(formatNames[field.format] ?? field.format, field.schema ? 'info' : ''),
      h('span', { class: 'muted small' }, field.schema && `Schema ${field.schema} · `, field.message && `${field.message} · `,
        bytes(field.bytes), field.is_cut && ' · only the beginning is shown'),
      field.error && h('span', { class: 'muted small' }, `· Not decoded: ${field.error}`),
      h('a', { class: 'button quiet', href: url, download: true, title: label, 'aria-label': label }, icon('download')),
    ] : preview(field)),
    field?.text && codeBlock(field.text));
}

/** @param {KafkaRecord} record */
function headerPart({ headers, header_count: total }) {
  const lines = headers.map(({ name, value }) =>
    [h('span', { class: 'json-name' }, name.text), ': ', value ? value.text + (value.is_cut ? '…' : '') : 'null', '\n']);
  return h('div', { class: 'part' },
    h('div', { class: 'row' }, h('h3', {}, 'Headers'), total > headers.length && h('span', { class: 'muted small' }, `${headers.length} of ${count(total)}`)),
    h('pre', { class: 'code', tabindex: 0 }, lines));
}

/** @param {KafkaRecord} record */
function isCut({ key, value, headers, header_count: total }) {
  return total > headers.length || [key, value, ...headers.flatMap((header) => [header.name, header.value])].some((each) => each?.is_cut);
}

/**
 * @param {HTMLElement} cell
 * @param {KafkaRecord} record
 * @param {Source} source
 * @param {boolean} isReloaded
 */
function showDetails(cell, record, source, isReloaded = false) {
  const place = { topic: source.topic, partition: record.partition, offset: record.offset };
  const loadWhole = () => get('record', { ...source, ...place })
    .then((whole) => showDetails(cell, whole.record, source, true), (error) => toast(sentence(error), 'bad'));
  const permalink = href(['topics', source.topic, 'records'], { partition: record.partition, offset: record.offset, order: 'oldest' });
  fill(cell, h('div', { class: 'stack' },
    part('Key', record.key, urlOf('record/download', { ...place, part: 'key' })),
    part('Value', record.value, urlOf('record/download', place)),
    record.header_count > 0 && headerPart(record),
    h('div', { class: 'row' },
      isCut(record) && !isReloaded && button('Show the whole record', loadWhole),
      action('Resend', () => openResend(place), { symbol: 'send' }),
      !isCut(record) && !readOnlyTopics.has(source.topic) && action('Edit and send', () => openProducer(source.topic, record), { symbol: 'edit' }),
      h('a', { class: 'button', href: permalink }, 'Read on from here'))));
}

/**
 * @param {KafkaRecord} record
 * @param {Source} source
 */
export function recordRow(record, source) {
  const opener = h('button', { type: 'button', 'aria-expanded': 'false' }, icon('right'), dateTime(record.time));
  const row = h('tr', { class: 'record' },
    h('td', {}, opener), h('td', { class: 'number' }, record.partition), h('td', { class: 'number' }, record.offset),
    h('td', {}, preview(record.key)), h('td', {}, preview(record.value)));
  row.addEventListener('click', (event) => {
    const selection = getSelection();
    if (event.detail > 0 && selection?.type === 'Range' && selection.containsNode(row, true)) return;
    opener.ariaExpanded = String(opener.ariaExpanded === 'false');
    if (opener.ariaExpanded === 'false') return row.nextElementSibling?.remove();
    const cell = h('td', { colspan: 5 });
    showDetails(cell, record, source);
    row.after(h('tr', { class: 'details' }, cell));
  });
  return row;
}
