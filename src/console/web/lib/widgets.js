// The small parts of pages.

import { session } from './api.js';
import { h, icon } from './dom.js';
import { href } from './location.js';

/** @import { Attributes, Child, IconName } from './dom.js' */
/** @typedef {'good' | 'warn' | 'bad' | 'info' | ''} Tone */

/**
 * @param {{ title: string, parent?: [string, string], note?: Child, actions?: Child }} head `parent`: its label and section
 * @param {Child[]} content
 */
export function page({ title, parent, note, actions }, ...content) {
  document.title = `${title} · ${session.cluster_name || 'Moldau'}`;
  return h('div', { class: 'stack' },
    h('header', { class: 'page-head' },
      h('div', {},
        parent && h('a', { class: 'small', href: href(parent[1] ? [parent[1]] : []) }, parent[0]),
        h('h1', { tabindex: -1 }, title),
        note && h('p', { class: 'muted' }, note)),
      h('div', { class: 'row' }, actions)),
    ...content);
}

/**
 * @param {string | null} title
 * @param {Child} content
 * @param {Child} [extra] beside the title
 */
export function card(title, content, extra) {
  return h('section', { class: 'card' },
    title !== null && h('header', {}, h('h2', {}, title), extra && h('div', { class: 'row push' }, extra)),
    content);
}

/** @param {[label: string, value: Child, tone?: Tone][]} entries */
export function stats(...entries) {
  return h('dl', { class: 'stats' }, entries.map(([label, value, tone]) =>
    h('div', { class: `card stat ${tone ?? ''}` }, h('dt', {}, label), h('dd', {}, value))));
}

/**
 * @param {string[]} base the parts of the first tab's URL
 * @param {[part: string, label: string][]} entries
 * @param {string} current
 */
export function tabs(base, entries, current) {
  return h('nav', { class: 'tabs', 'aria-label': 'Sections' }, entries.map(([part, label]) =>
    h('a', { href: href(part ? [...base, part] : base), 'aria-current': part === current && 'page' }, label)));
}

/**
 * @param {string} text
 * @param {Tone} tone
 */
export function badge(text, tone = '') {
  return h('span', { class: `badge ${tone}` }, text);
}

/**
 * @param {Exclude<Tone, ''>} tone
 * @param {Child} content
 * @param {Child} [action]
 */
export function notice(tone, content, action) {
  const symbol = icon(tone === 'good' ? 'check' : tone === 'info' ? 'info' : 'alert');
  return h('div', { class: `notice ${tone}`, role: tone === 'bad' && 'alert' }, symbol, h('div', {}, content), action);
}

/**
 * @param {IconName} symbol
 * @param {string} title
 * @param {string} text
 * @param {Child} [action]
 */
export function emptyState(symbol, title, text, action) {
  return h('div', { class: 'state' }, icon(symbol), h('h2', {}, title), text && h('p', {}, text), action);
}

export function skeleton() {
  return h('div', { class: 'skeleton', role: 'status' }, h('span', { class: 'unseen' }, 'Loading'), h('div'), h('div'), h('div'));
}

/**
 * @param {number} share from 0 to 1
 * @param {string} label
 * @param {Tone} tone
 */
export function meter(share, label, tone = '') {
  const percent = Math.round(100 * Math.min(Math.max(share, 0), 1));
  const bar = h('div');
  bar.style.width = `${percent}%`;
  return h('div', { class: `meter ${tone}`, role: 'meter', 'aria-label': label, 'aria-valuenow': percent }, bar);
}

/**
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {{ symbol?: IconName, style?: 'primary' | 'danger' | 'quiet' }} look a quiet button with a symbol shows no label
 */
export function button(label, onclick, { symbol, style } = {}) {
  const isBare = style === 'quiet' && symbol !== undefined;
  return h('button', { type: 'button', class: `button ${style ?? ''}`, onclick, title: isBare && label, 'aria-label': isBare && label },
    symbol && icon(symbol), !isBare && label);
}

/**
 * Returns a button that changes the cluster; null in a read-only console.
 * @param {Parameters<typeof button>} definition
 */
export function action(...definition) {
  return session.is_read_only ? null : button(...definition);
}

/**
 * @param {(string | number)[]} parts
 * @param {Child} label by default the last part
 */
export function link(parts, label = parts.at(-1)) {
  return h('a', { href: href(parts) }, label);
}

/**
 * @param {string} label
 * @param {HTMLElement} control
 * @param {string} [hint]
 */
export function field(label, control, hint) {
  return h('label', { class: 'field' }, h('span', {}, label), control, hint && h('span', { class: 'muted small' }, hint));
}

/**
 * @param {string} name
 * @param {Attributes} attributes
 */
export function input(name, attributes = {}) {
  return h('input', { name, autocomplete: 'off', spellcheck: 'false', ...attributes });
}

/**
 * @param {string} name
 * @param {(string | [value: string, label: string])[]} options
 * @param {string} value the first option is chosen if none has it
 * @param {Attributes} attributes
 */
export function select(name, options, value = '', attributes = {}) {
  const pairs = options.map((option) => (typeof option === 'string' ? [option, option] : option));
  return h('select', { name, ...attributes }, pairs.map(([each, label]) => h('option', { value: each, selected: each === value }, label)));
}

/**
 * @param {string} label
 * @param {HTMLInputElement} box
 */
export function checkbox(label, box) {
  box.type = 'checkbox';
  return h('label', { class: 'check' }, box, label);
}

/**
 * Shows a field only while it applies. A disabled control is not validated.
 * @param {HTMLElement} container
 * @param {boolean} isShown
 */
export function reveal(container, isShown) {
  container.hidden = !isShown;
  for (const control of container.querySelectorAll('input, select, textarea')) control.toggleAttribute('disabled', !isShown);
}
