// One subject: its versions, their differences and their references.

import { ApiError } from '../lib/api.js';
import { confirmDialog, openDialog, toast } from '../lib/dialogs.js';
import { diffTable } from '../lib/diff.js';
import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { codeBlock, indented } from '../lib/json.js';
import { live } from '../lib/live.js';
import { go, href, parameter, setParameters } from '../lib/location.js';
import { Table } from '../lib/table.js';
import { action, card, field, page, select, stats } from '../lib/widgets.js';
import { changeRegistry, formatOf, levelHint, levels, openRegistration, pathOf, readRegistry } from './registry.js';

/** @import { View } from '../lib/location.js' */
/**
 * @typedef {object} Subject
 * @property {number[]} versions
 * @property {SchemaVersion} shown
 * @property {SchemaVersion | null} other the version that it is compared with
 * @property {string | null} ownLevel
 * @property {string} level
 * @property {{ subject: string, version: number }[]} users the schemas that reference it
 */

const maxUsers = 50;

/**
 * @param {string} name
 * @param {AbortSignal} signal
 * @returns {Promise<Subject>}
 */
async function loadSubject(name, signal) {
  const read = (/** @type {string} */ path) => readRegistry(path, signal);
  /** @param {unknown} error */
  const unlessMissing = (error) => {
    if (error instanceof ApiError && [403, 404].includes(error.status)) return null;
    throw error;
  };
  const path = `${pathOf('subjects', name)}/versions`;
  /** @type {number[]} */
  const versions = await read(path);
  const [version = versions.at(-1), compared] = ['version', 'compare'].map((each) => versions.find((number) => String(number) === parameter(each)));
  const [shown, other, own, effective, userIds] = await Promise.all([
    read(`${path}/${version}`),
    compared && compared !== version ? read(`${path}/${compared}`) : null,
    read(pathOf('config', name)).catch(unlessMissing),
    read(`${pathOf('config', name)}?defaultToGlobal=true`),
    read(`${path}/${version}/referencedby`),
  ]);
  const users = await Promise.all(userIds.slice(0, maxUsers).map((/** @type {number} */ id) => read(`/schemas/ids/${id}/versions`).catch(unlessMissing)));
  return { versions, shown, other, ownLevel: own?.compatibilityLevel ?? null, level: effective.compatibilityLevel, users: users.flat().filter(Boolean) };
}

/**
 * @param {string} title
 * @param {{ name?: string, subject: string, version: number }[]} references
 */
function referenceCard(title, references) {
  /** @type {Table<typeof references[0]>} */
  const table = new Table({
    columns: [
      { title: 'Subject', cell: ({ subject, version }) => h('a', { href: href(['schemas', subject], { version }) }, subject) },
      ...references[0]?.name ? [{ title: 'Name', cell: (/** @type {typeof references[0]} */ { name }) => h('span', { class: 'mono' }, name) }] : [],
      { title: 'Version', isNumber: true, cell: ({ version }) => version },
    ],
  });
  return references.length > 0 && card(title, table.show(references));
}

/**
 * @param {Subject} subject
 * @param {() => unknown} onChange
 */
function schemaCard({ versions, shown, other }, onChange) {
  /** @param {string} prefix @returns {[string, string][]} */
  const options = (prefix) => [...versions].reverse().map((number) => [String(number), `${prefix} ${number}`]);
  const version = select('version', options('Version'), String(shown.version), { 'aria-label': 'Version' });
  const compare = select('compare', [['', 'No comparison'], ...options('Compare with version').filter(([each]) => each !== version.value)],
    String(other?.version), { 'aria-label': 'Comparison' });
  for (const each of [version, compare]) {
    each.addEventListener('change', () => {
      setParameters({ version: version.value, compare: compare.value });
      onChange();
    });
  }
  const tools = [version, versions.length > 1 && compare];
  if (!other) return card('Schema', h('div', { class: 'padded' }, codeBlock(shown.schema)), tools);
  const [old, now] = other.version < shown.version ? [other, shown] : [shown, other];
  return card(`Changes from version ${old.version} to ${now.version}`, diffTable(indented(old.schema), indented(now.schema)), tools);
}

/**
 * @param {Subject} subject
 * @param {() => unknown} onDone
 */
function changeLevel({ shown: { subject }, ownLevel }, onDone) {
  const level = select('level', [['', 'The default'], ...levels], ownLevel ?? '');
  openDialog({
    title: `Compatibility of ${subject}`,
    body: field('Level', level, levelHint),
    confirm: 'Save',
    async submit() {
      if (level.value) await changeRegistry('PUT', pathOf('config', subject), { compatibility: level.value });
      else if (ownLevel) await changeRegistry('DELETE', pathOf('config', subject));
      toast('Changed the compatibility.');
      onDone();
    },
  });
}

/**
 * @param {string} subject
 * @param {number} [version] without one, the whole subject
 * @param {boolean} [isLast]
 */
function remove(subject, version, isLast = true) {
  confirmDialog({
    title: version ? `Delete version ${version} of ${subject}?` : `Delete subject ${subject}?`,
    text: 'This is a soft delete: records that use a deleted schema can still be decoded.',
    confirm: version ? 'Delete the version' : 'Delete the subject',
    async submit() {
      await changeRegistry('DELETE', pathOf('subjects', subject) + (version ? `/versions/${version}` : ''));
      toast('Deleted.');
      go(isLast ? ['schemas'] : ['schemas', subject]);
    },
  });
}

/** @param {View} view */
export function subjectPage({ parts: [name = ''], signal }) {
  /** @type {Subject} */
  let subject;
  const actions = h('div', { class: 'row', hidden: true },
    action('Delete this version', () => remove(name, subject.shown.version, subject.versions.length === 1), { style: 'danger' }),
    action('Delete', () => remove(name), { symbol: 'trash', style: 'danger' }),
    action('Compatibility', () => changeLevel(subject, content.refresh)),
    action('New version', () => openRegistration(subject.shown), { symbol: 'plus', style: 'primary' }));
  /** @param {Subject} loaded */
  const show = (loaded) => {
    subject = loaded;
    actions.hidden = false;
    const { shown, versions, level, ownLevel, users } = subject;
    return [
      stats(['Format', formatOf(shown)], ['Versions', count(versions.length)], ['Schema ID', shown.id],
        [ownLevel ? 'Compatibility' : 'Compatibility, by default', level.charAt(0) + level.slice(1).toLowerCase().replace('_', ' ')]),
      schemaCard(subject, () => { content.refresh(); }),
      referenceCard('References', shown.references ?? []),
      referenceCard('Referenced by', users),
    ];
  };
  const content = live(signal, { load: () => loadSubject(name, signal), show });
  return page({ title: name, parent: ['Schemas', 'schemas'], actions }, content.element);
}
