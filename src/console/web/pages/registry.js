// Calls the schema registry through the console, and the dialog that registers a schema.

import { ApiError, get, post } from '../lib/api.js';
import { openDialog, toast } from '../lib/dialogs.js';
import { fill, h } from '../lib/dom.js';
import { indented } from '../lib/json.js';
import { go } from '../lib/location.js';
import { button, field, input, notice, select } from '../lib/widgets.js';

/** @type {[string, string][]} */
const formats = [['AVRO', 'Avro'], ['PROTOBUF', 'Protobuf'], ['JSON', 'JSON Schema']];
export const levels = ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE', 'NONE'];
export const levelHint = 'BACKWARD: a new schema must read the data of the last one. FORWARD: the reverse. FULL: both. TRANSITIVE: checked against all versions, not only the last.';

/** @param {SchemaVersion} version */
export function formatOf({ schemaType = 'AVRO' }) {
  return formats.find(([type]) => type === schemaType)?.[1] ?? schemaType;
}

/**
 * @param {string} section
 * @param {string} subject
 */
export function pathOf(section, subject) {
  return `/${section}/${encodeURIComponent(subject)}`;
}

/**
 * @param {string} path
 * @param {AbortSignal} signal
 */
export function readRegistry(path, signal) {
  return get('registry', { path }, signal);
}

/**
 * @param {'POST' | 'PUT' | 'DELETE'} method
 * @param {string} path
 * @param {object} [body]
 */
export function changeRegistry(method, path, body) {
  return post('registry/change', { method, path, body: JSON.stringify(body) });
}

/** @param {string} text */
function parseReferences(text) {
  return text.split(/\r?\n/).filter((line) => line.trim()).map((line) => {
    const [, name, subject, version] = /^\s*(.+?)\s*=\s*(.+):(\d+)\s*$/.exec(line) ?? [];
    if (!name) throw new Error(`“${line}” is not of the form name=subject:version`);
    return { name, subject, version: Number(version) };
  });
}

/** @param {SchemaVersion} [base] the version that the new one starts from */
export function openRegistration(base) {
  const subject = input('subject', { required: true, value: base?.subject, placeholder: 'orders-value' });
  const format = select('format', formats, base?.schemaType);
  const schema = h('textarea', { name: 'schema', rows: 13, required: true, spellcheck: 'false' }, base && indented(base.schema));
  const references = h('textarea', { name: 'references', rows: 2, spellcheck: 'false' },
    base?.references?.map((each) => `${each.name}=${each.subject}:${each.version}`).join('\n'));
  const verdict = h('div', { role: 'status', hidden: true });
  const definition = () => ({ schema: schema.value, schemaType: format.value, references: parseReferences(references.value) });

  const check = async () => {
    verdict.hidden = true;
    /** @type {{ is_compatible: boolean, messages?: string[] }} */
    const result = await post('registry/check', { subject: subject.value, body: JSON.stringify(definition()) });
    const versions = await get('registry', { path: `${pathOf('subjects', subject.value)}/versions` }).catch((error) => {
      if (error instanceof ApiError && error.status === 404) return null;
      throw error;
    });
    if (!versions) fill(verdict, notice('info', 'The subject is new, so there is nothing to compare with.'));
    else if (result.is_compatible) fill(verdict, notice('good', 'The schema is compatible.'));
    else fill(verdict, notice('bad', ['The schema is not compatible.', h('ul', {}, result.messages?.map((message) => h('li', {}, message)))]));
    verdict.hidden = false;
    verdict.scrollIntoView({ block: 'nearest' });
    return false;
  };
  const { form, attempt } = openDialog({
    title: base ? `Register a new version of ${base.subject}` : 'Register a schema',
    isWide: true,
    body: [
      h('div', { class: 'fields' }, field('Subject', subject), field('Format', format)),
      field('Schema', schema),
      field('References', references, 'One name=subject:version on each line.'),
      verdict,
    ],
    buttons: button('Check', () => form.reportValidity() && attempt(check)),
    confirm: 'Register',
    async submit() {
      verdict.hidden = true;
      const { id } = await changeRegistry('POST', `${pathOf('subjects', subject.value)}/versions`, definition());
      toast(`Registered the schema with the ID ${id}.`);
      go(['schemas', subject.value]);
    },
  });
  form.addEventListener('input', () => { verdict.hidden = true; });
}
