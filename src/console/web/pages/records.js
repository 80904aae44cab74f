// Browses, searches and follows the records of a topic.

import { feed } from '../lib/api.js';
import { fill, h, icon } from '../lib/dom.js';
import { bytes, count, plural, sentence } from '../lib/format.js';
import { errorState } from '../lib/live.js';
import { button, card, emptyState, meter, notice, skeleton } from '../lib/widgets.js';
import { recordForm } from './record-form.js';
import { recordRow } from './record.js';

/** A tail drops its oldest rows beyond this, and a search its first ones. */
const maxRows = 500;
const maxSearchRows = 5000;

class RecordBrowser {
  #topic;
  #form;
  #run = new AbortController();
  /** @type {object} */
  #query = {};
  /** @type {{ record: KafkaRecord, row: HTMLElement }[]} */
  #shown = [];
  #rows = h('tbody');
  #table = h('div', { class: 'scroll' }, h('table', { class: 'records' },
    h('thead', {}, h('tr', {}, ['Time', 'Partition', 'Offset', 'Key', 'Value'].map((title, index) =>
      h('th', { scope: 'col', class: [1, 2].includes(index) && 'number' }, title)))),
    this.#rows));
  #status = h('div', { class: 'row muted small' });
  #foot = h('div');
  #stop = button('Stop', () => this.#halt(), { style: 'quiet' });
  #save = button('Download these records', () => this.#download(), { symbol: 'download', style: 'quiet' });
  #tailButton = button('Live tail', () => (this.#tailButton.ariaPressed === 'true' ? this.#halt() : this.#start(true)), { symbol: 'play' });

  /**
   * @param {AbortSignal} signal
   * @param {string} topic
   */
  constructor(signal, topic) {
    this.#topic = topic;
    this.#form = recordForm(this.#tailButton, (isSubmitted) => this.#start(!isSubmitted && this.#tailButton.ariaPressed === 'true'));
    const toolbar = h('div', { class: 'toolbar' }, this.#status, h('div', { class: 'row push' }, this.#stop, this.#save));
    this.element = h('div', { class: 'stack' }, card(null, this.#form.element), card(null, [toolbar, this.#table, this.#foot]));
    signal.addEventListener('abort', () => this.#run.abort());
    addEventListener('produced', () => this.#tailButton.ariaPressed === 'true' || this.#start(false), { signal });
    this.#start(this.#form.wasTailing);
  }

  /** @param {boolean} isTail */
  #start(isTail) {
    this.#query = { topic: this.#topic, ...this.#form.read(isTail) };
    this.#shown = [];
    fill(this.#rows);
    fill(this.#status, isTail ? 'Connecting…' : 'Searching…');
    this.#follow(isTail, null);
  }

  #halt() {
    this.#run.abort();
    this.#form.forgetTail();
    this.#showControls(null);
    fill(this.#status, `Stopped with ${plural(this.#shown.length, 'record')}.`);
    fill(this.#foot);
  }

  /** @param {'search' | 'tail' | null} running */
  #showControls(running) {
    this.#tailButton.ariaPressed = String(running === 'tail');
    this.#stop.hidden = running === null;
    this.#table.hidden = this.#save.hidden = this.#shown.length === 0;
  }

  /**
   * @param {boolean} isTail
   * @param {string | null} cursor
   */
  async #follow(isTail, cursor) {
    this.#run.abort();
    const { signal } = (this.#run = new AbortController());
    const before = this.#shown.at(-1)?.row;
    this.#showControls(isTail ? 'tail' : 'search');
    fill(this.#foot, isTail ? emptyState('play', 'Waiting for new records', 'They appear here as they are written.') : skeleton());
    try {
      for await (const lines of feed(isTail ? 'records/tail' : 'records/search', { ...this.#query, cursor }, signal)) {
        this.#add(lines.flatMap((line) => line.record ?? []), isTail);
        const { progress, end } = lines.at(-1) ?? {};
        if (progress) fill(this.#status, isTail ? tailStatus(progress) : searchStatus(progress));
        if (end) this.#finish(end);
      }
      if (before && document.activeElement === document.body) before.querySelector('button')?.focus({ preventScroll: true });
    } catch (error) {
      if (signal.aborted) return;
      const retry = () => (cursor ? this.#start(false) : this.#start(isTail));
      fill(this.#status, isTail ? 'The tail has ended.' : 'The search has failed.');
      fill(this.#foot, this.#shown.length ? null : errorState(error, retry));
      if (this.#shown.length) fill(this.#status, notice('bad', sentence(error)));
    }
    this.#showControls(null);
  }

  /**
   * @param {KafkaRecord[]} records
   * @param {boolean} isTail
   */
  #add(records, isTail) {
    for (const record of isTail ? records.slice(-maxRows) : records) {
      const row = recordRow(record, { topic: this.#topic, ...this.#form.decoders() });
      this.#shown.push({ record, row });
      if (isTail) this.#rows.prepend(row);
      else this.#rows.append(row);
    }
    for (const { row } of this.#shown.splice(0, this.#shown.length - (isTail ? maxRows : maxSearchRows))) {
      if (row.nextElementSibling?.matches('.details')) row.nextElementSibling.remove();
      row.remove();
    }
    this.#showControls(isTail ? 'tail' : 'search');
    if (isTail && this.#shown.length) fill(this.#foot);
  }

  /** @param {Progress} end */
  #finish({ cursor, bytes: read, records, offline_partitions: offline, has_open_transaction: isHeldBack }) {
    const isFiltered = this.#form.hasFilter();
    fill(this.#status, plural(this.#shown.length, 'record'),
      isFiltered && ` · searched ${plural(records, 'record')} (${bytes(read)})`,
      offline ? h('strong', {}, ` · left out ${plural(offline, 'offline partition')}`) : null,
      isHeldBack && h('strong', {}, ' · an open transaction hides the newest records; “Include uncommitted” shows them'));
    if (cursor) fill(this.#foot, h('div', { class: 'more' }, button(isFiltered ? 'Search further' : 'Load more', () => this.#follow(false, cursor))));
    else if (this.#shown.length) fill(this.#foot);
    else fill(this.#foot, emptyState(isFiltered ? 'search' : 'topics', isFiltered ? 'No record matches' : 'No records', 'Live tail shows records as they arrive.'));
  }

  #download() {
    const lines = this.#shown.map(({ record }) => `${JSON.stringify(record)}\n`);
    const url = URL.createObjectURL(new Blob(lines, { type: 'application/x-ndjson' }));
    h('a', { href: url, download: `${this.#topic}.jsonl` }).click();
    URL.revokeObjectURL(url);
  }
}

/** @param {Progress} progress */
function searchStatus({ records, bytes: read, offsets = 0, offsets_left: left = 0 }) {
  return [meter(offsets ? 1 - left / offsets : 0, 'Searched'), `Searching: ${plural(records, 'record')} (${bytes(read)})`];
}

/** @param {Progress} progress */
function tailStatus({ is_live: isLive, records, matches, skipped }) {
  if (!isLive) return 'Connecting…';
  return [
    h('span', { class: 'live-dot' }),
    `Live: ${plural(records, 'new record')}${matches < records ? `, ${count(matches)} matching` : ''}`,
    skipped ? [icon('alert'), `${count(skipped)} came too fast to be shown; narrow the filter`] : null,
  ];
}

/**
 * @param {AbortSignal} signal
 * @param {string} topic
 */
export function recordBrowser(signal, topic) {
  return new RecordBrowser(signal, topic).element;
}
