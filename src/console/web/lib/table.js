// A table that sorts, filters and pages its rows. Only the rows of one page are in the document.

import { h, icon, patch } from './dom.js';
import { count } from './format.js';
import { parameter, setParameters } from './location.js';
import { button, emptyState, input } from './widgets.js';

/** @import { Child } from './dom.js' */

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title empty for buttons
 * @property {(row: Row) => Child} cell
 * @property {(row: Row) => string | number | null | undefined} [order] makes the column sortable
 * @property {boolean} [isNumber]
 */

/**
 * @template Row
 * @typedef {object} TableOptions
 * @property {Column<Row>[]} columns
 * @property {Child} [empty] shown if there are no rows
 * @property {{ label: string, text: (row: Row) => string }} [filter] the table then keeps filter, order and page in the URL
 * @property {Child} [tools] beside the filter
 * @property {number} [pageSize]
 * @property {(rows: Row[]) => unknown} [onPage] gets the rows that are shown
 */

const collator = new Intl.Collator('en', { numeric: true });

/**
 * @template Row
 * @param {string} title
 * @param {(row: Row) => number | string | null | undefined} value
 * @param {(value: any) => string} format
 * @returns {Column<Row>}
 */
export function numberColumn(title, value, format = count) {
  return { title, cell: (row) => format(value(row)), order: (row) => Number(value(row) ?? -1), isNumber: true };
}

/**
 * @template Row
 * @param {string} title
 * @param {(row: Row) => string} text
 * @param {(row: Row) => Child} cell
 * @returns {Column<Row>}
 */
export function textColumn(title, text, cell = text) {
  return { title, cell, order: text };
}

/**
 * @template Row
 * @param {Column<Row>} column
 * @param {Row} row
 */
function cellOf({ title, cell, isNumber }, row) {
  if (!title) return h('td', { class: 'actions' }, h('div', { class: 'row tight' }, cell(row)));
  const element = h('td', { class: isNumber && 'number' }, cell(row));
  // Only long names may break anywhere. Otherwise a narrow column would also split short words.
  if (!isNumber && /\S{25}/.test(element.textContent)) element.classList.add('long');
  return element;
}

/** @template Row */
export class Table {
  /** @type {Row[]} */
  #rows = [];
  #options;
  #state = { filter: '', sort: '', page: '' };
  #head = h('tr');
  #body = h('tbody');
  #scroll = h('div', { class: 'scroll' }, h('table', {}, h('thead', {}, this.#head), this.#body));
  #foot = h('div');

  /** @param {TableOptions<Row>} options */
  constructor(options) {
    this.#options = options;
    let toolbar = null;
    if (options.filter) {
      this.#state = { filter: parameter('filter'), sort: parameter('sort'), page: parameter('page') };
      const { label } = options.filter;
      const box = input('filter', { type: 'search', placeholder: label, 'aria-label': label, value: this.#state.filter });
      box.addEventListener('input', () => this.#change({ filter: box.value, page: '' }));
      toolbar = h('div', { class: 'toolbar' }, h('div', { class: 'search' }, icon('search'), box), options.tools);
    }
    this.element = h('div', {}, toolbar, this.#scroll, this.#foot);
  }

  /**
   * Returns the table's element.
   * @param {Row[]} rows
   */
  show(rows = this.#rows) {
    this.#rows = rows;
    const { columns, pageSize = 50 } = this.#options;
    const selected = this.#selected();
    const pages = Math.max(Math.ceil(selected.length / pageSize), 1);
    const page = Math.min(Math.max(Math.floor(Number(this.#state.page)) || 1, 1), pages);
    const first = (page - 1) * pageSize;
    const shown = selected.slice(first, first + pageSize);
    patch(this.#head, columns.map((column) => this.#heading(column)));
    patch(this.#body, shown.map((row) => h('tr', {}, columns.map((column) => cellOf(column, row)))));
    this.#scroll.hidden = shown.length === 0;
    if (rows.length === 0) patch(this.#foot, this.#options.empty);
    else if (shown.length === 0) patch(this.#foot, emptyState('search', 'Nothing matches the filter', ''));
    else patch(this.#foot, pages > 1 && this.#pager(page, pages, `${count(first + 1)}–${count(first + shown.length)} of ${count(selected.length)}`));
    this.#options.onPage?.(shown);
    return this.element;
  }

  #selected() {
    const { filter, columns } = this.#options;
    const words = this.#state.filter.toLowerCase().split(/\s+/).filter(Boolean);
    const rows = this.#rows.filter((row) => words.every((word) => filter?.text(row).toLowerCase().includes(word)));
    const sign = this.#state.sort.startsWith('-') ? -1 : 1;
    const order = columns.find((column) => column.title === this.#state.sort.replace(/^-/, ''))?.order;
    if (!order) return rows;
    return rows.sort((a, b) => {
      const [x, y] = [order(a) ?? -1, order(b) ?? -1];
      return sign * (typeof x === 'number' && typeof y === 'number' ? x - y : collator.compare(String(x), String(y)));
    });
  }

  /** @param {Column<Row>} column */
  #heading({ title, order, isNumber }) {
    const { sort } = this.#state;
    const direction = title && (sort === title ? 'ascending' : sort === `-${title}` && 'descending');
    const descendsNext = direction ? direction === 'ascending' : isNumber;
    const onclick = () => this.#change({ sort: descendsNext ? `-${title}` : title, page: '' });
    return h('th', { scope: 'col', class: isNumber && 'number', 'aria-sort': direction || null },
      order ? h('button', { type: 'button', onclick }, title) : title || h('span', { class: 'unseen' }, 'Actions'));
  }

  /**
   * @param {number} page
   * @param {number} pages
   * @param {string} range
   */
  #pager(page, pages, range) {
    const previous = button('Previous page', () => this.#change({ page: String(page - 1) }), { symbol: 'left', style: 'quiet' });
    const next = button('Next page', () => this.#change({ page: String(page + 1) }), { symbol: 'right', style: 'quiet' });
    previous.disabled = page === 1;
    next.disabled = page === pages;
    return h('div', { class: 'pager muted small' }, range, h('span', { class: 'push' }), previous, `Page ${count(page)} of ${count(pages)}`, next);
  }

  /** @param {{ filter?: string, sort?: string, page: string }} changes */
  #change(changes) {
    Object.assign(this.#state, changes);
    if (this.#options.filter) setParameters(this.#state);
    this.show();
  }
}
