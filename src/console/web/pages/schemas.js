// The list of subjects in the schema registry.

import { session } from '../lib/api.js';
import { openDialog, toast } from '../lib/dialogs.js';
import { none } from '../lib/format.js';
import { live } from '../lib/live.js';
import { Table, textColumn } from '../lib/table.js';
import { action, badge, card, emptyState, field, link, page, select } from '../lib/widgets.js';
import { changeRegistry, formatOf, levelHint, levels, openRegistration, pathOf, readRegistry } from './registry.js';

/** @import { View } from '../lib/location.js' */

/** @param {AbortSignal} signal */
function changeDefaultLevel(signal) {
  const level = select('level', levels, '', { disabled: true });
  const { attempt } = openDialog({
    title: 'Default compatibility',
    body: field('For subjects without a level of their own', level, levelHint),
    confirm: 'Save',
    async submit() {
      await changeRegistry('PUT', '/config', { compatibility: level.value });
      toast(`The default is ${level.value}.`);
    },
  });
  attempt(async () => {
    level.value = (await readRegistry('/config', signal)).compatibilityLevel;
    level.disabled = false;
    return false;
  });
}

/** @param {View} view */
export function schemasPage({ signal }) {
  if (!session.has_registry) {
    return page({ title: 'Schemas' }, card(null,
      emptyState('schemas', 'The schema registry is off on this node', 'Set moldau.registry.listener to see schemas here and to decode records.')));
  }
  /** @type {Map<string, SchemaVersion | null>} Only the subjects that have been on a page are loaded. */
  const latest = new Map();
  /** @param {string[]} subjects */
  const loadLatest = async (subjects) => {
    const missing = subjects.filter((subject) => !latest.has(subject));
    await Promise.allSettled(missing.map(async (subject) => {
      latest.set(subject, null);
      latest.set(subject, await readRegistry(`${pathOf('subjects', subject)}/versions/latest`, signal));
    }));
    if (missing.length) table.show();
  };
  /** @param {(version: SchemaVersion) => Node | number} cell */
  const ofLatest = (cell) => (/** @type {string} */ subject) => {
    const version = latest.get(subject);
    return version ? cell(version) : none;
  };
  /** @type {Table<string>} */
  const table = new Table({
    filter: { label: 'Filter subjects', text: (subject) => subject },
    empty: emptyState('schemas', 'No schemas', 'Serializers register them with their first record.', action('Register a schema', () => openRegistration())),
    onPage: loadLatest,
    columns: [
      textColumn('Subject', (subject) => subject, (subject) => link(['schemas', subject])),
      { title: 'Format', cell: ofLatest((version) => badge(formatOf(version), 'info')) },
      { title: 'Latest version', isNumber: true, cell: ofLatest(({ version }) => version) },
      { title: 'Schema ID', isNumber: true, cell: ofLatest(({ id }) => id) },
    ],
  });
  const content = live(signal, { load: () => readRegistry('/subjects', signal), show: (subjects) => table.show(subjects), inCard: true });
  const actions = [
    action('Default compatibility', () => changeDefaultLevel(signal)),
    action('Register a schema', () => openRegistration(), { symbol: 'plus', style: 'primary' }),
  ];
  return page({ title: 'Schemas', actions }, card(null, content.element));
}
