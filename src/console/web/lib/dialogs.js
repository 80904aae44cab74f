// Modal forms, questions before destructive actions, and toasts.

import { fill, h } from './dom.js';
import { sentence } from './format.js';
import { button, field, input, notice } from './widgets.js';

/** @import { Child } from './dom.js' */

/**
 * @param {string} text
 * @param {'good' | 'bad'} tone
 */
export function toast(text, tone = 'good') {
  const element = notice(tone, text);
  document.querySelector('#toasts .good')?.remove();
  document.getElementById('toasts')?.append(element);
  setTimeout(() => element.remove(), tone === 'good' ? 4000 : 10_000);
}

/**
 * @typedef {object} DialogOptions
 * @property {string} title
 * @property {Child} body
 * @property {string} confirm the label of the main button
 * @property {() => Promise<unknown>} submit The dialog shows its error and stays open; it also stays if it returns false.
 * @property {Child} [buttons] more of them
 * @property {boolean} [isDestructive]
 * @property {boolean} [isWide]
 */

/** @param {DialogOptions} options */
export function openDialog({ title, body, confirm, submit, buttons, isDestructive, isWide }) {
  const failure = h('div', { class: 'failure' });
  const main = h('button', { class: `button ${isDestructive ? 'destructive' : 'primary'}` }, confirm);
  const cancel = button('Cancel', () => dialog.close());

  /** @param {() => Promise<unknown>} work */
  const attempt = async (work) => {
    if (main.ariaBusy) return;
    main.ariaBusy = 'true';
    if (isDestructive) fill(cancel, 'Close');
    fill(failure);
    try {
      if (await work() !== false) dialog.close();
    } catch (error) {
      if (dialog.open) fill(failure, notice('bad', sentence(error)));
      else toast(sentence(error), 'bad');
    }
    main.ariaBusy = null;
    fill(cancel, 'Cancel');
  };
  const form = h('form', {}, h('h2', {}, title), h('div', { class: 'body stack' }, body), failure, h('footer', {}, cancel, buttons, main));
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    attempt(submit);
  });
  const dialog = h('dialog', { class: isWide && 'wide', 'aria-label': title }, form);
  dialog.addEventListener('close', () => {
    dialog.remove();
    if (isDestructive && main.ariaBusy) toast('The request was already sent, and goes on.', 'bad');
  });
  document.body.append(dialog);
  dialog.showModal();
  /** @type {HTMLElement} */ (form.querySelector(':is(input, select, textarea):enabled') ?? cancel).focus();
  return { form, main, attempt };
}

/**
 * Asks before a destructive action. With `name`, the user has to type it.
 * @param {{ title: string, text: Child, confirm: string, name?: string, submit: () => Promise<unknown> }} options
 */
export function confirmDialog({ title, text, confirm, name, submit }) {
  const typed = input('confirmation');
  const body = [h('p', {}, text), name !== undefined && field(`Type “${name}” to confirm`, typed)];
  const { main } = openDialog({ title, body, confirm, submit, isDestructive: true });
  main.disabled = name !== undefined;
  typed.addEventListener('input', () => { main.disabled = typed.value !== name; });
}

/**
 * Reads lines of name=value.
 * @param {string} text
 * @returns {[string, string][]}
 */
export function parsePairs(text) {
  return text.split(/\r?\n/).filter((line) => line.trim()).map((line) => {
    const at = line.indexOf('=');
    if (at < 1) throw new Error(`“${line}” is not of the form name=value`);
    return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
  });
}

/** For a list of numbers such as "1, 2, 3". */
export const numberListPattern = String.raw`\s*\d+([,\s]+\d+)*\s*`;

/** @param {string} text */
export function parseNumbers(text) {
  return (text.match(/\d+/g) ?? []).map(Number);
}
