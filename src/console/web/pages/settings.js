// The settings of a topic, a broker or a group.

import { get, post } from '../lib/api.js';
import { confirmDialog, openDialog, toast } from '../lib/dialogs.js';
import { fill, h } from '../lib/dom.js';
import { bytes, duration, settingValue } from '../lib/format.js';
import { live } from '../lib/live.js';
import { parameter, setParameters } from '../lib/location.js';
import { Table, textColumn } from '../lib/table.js';
import { action, badge, card, checkbox, emptyState, field, input } from '../lib/widgets.js';

/** @type {Record<string, string>} */
const sourceNames = { default: 'Default', startup: 'File', brokers: 'Cluster', broker: 'Broker', topic: 'Topic', group: 'Group' };

/**
 * Returns a size or duration in a larger unit.
 * @param {string} name
 * @param {string} value
 * @param {number} lowest smaller numbers give no text
 */
function readable(name, value, lowest = 1000) {
  const number = Number(value);
  if (!(number >= lowest && number < 2 ** 53)) return '';
  return name.endsWith('.ms') ? duration(number) : name.endsWith('.bytes') ? bytes(number) : '';
}

/** @param {Setting} setting */
function valueCell({ name, value, is_sensitive: isSensitive }) {
  if (!value) return h('span', { class: 'muted' }, isSensitive ? 'hidden' : value === null ? 'not set' : 'empty');
  const inUnits = readable(name, value);
  return [h('span', { class: 'mono' }, value), inUnits && h('span', { class: 'muted small nowrap' }, ` (${inUnits})`)];
}

/**
 * @param {AbortSignal} signal
 * @param {'topic' | 'broker' | 'group'} kind
 * @param {string} name
 */
export function settingsCard(signal, kind, name) {
  /**
   * @param {string} key
   * @param {string | null} value
   */
  const change = async (key, value) => {
    await post('configs/change', { kind, name, key, value });
    toast(value === null ? `Removed ${key}.` : `Changed ${key}.`);
    content.refresh();
  };
  /** @param {Setting} setting */
  const edit = (setting) => {
    const value = input('value', { value: setting.value ?? '', type: setting.is_sensitive ? 'password' : 'text', class: 'mono' });
    const inUnits = h('output');
    const plain = () => settingValue(setting.name, value.value);
    const showUnits = () => fill(inUnits, (plain() === value.value ? readable(setting.name, plain(), 1) : plain()).replace(/^./, '= $&'));
    value.addEventListener('input', showUnits);
    showUnits();
    openDialog({ title: setting.name, body: [field('Value', value, setting.help), inUnits], confirm: 'Save', submit: () => change(setting.name, plain()) });
  };
  /** @param {Setting} setting */
  const remove = (setting) => confirmDialog({
    title: `Remove ${setting.name}?`,
    text: `The ${kind} then uses the default, which applies at once.`,
    confirm: 'Remove',
    submit: () => change(setting.name, null),
  });

  const onlySet = input('set', { checked: parameter('set') === 'true' });
  /** @type {Table<Setting>} */
  const table = new Table({
    filter: { label: 'Filter settings', text: (setting) => `${setting.name} ${setting.value ?? ''}` },
    tools: checkbox('Hide defaults', onlySet),
    pageSize: 100,
    empty: emptyState('info', 'All settings have their defaults', ''),
    columns: [
      textColumn('Setting', (setting) => setting.name, (setting) => h('span', { class: 'mono', title: setting.help }, setting.name)),
      { title: 'Value', cell: valueCell },
      textColumn('Source', ({ source }) => source, ({ source }) => badge(sourceNames[source] ?? source, source === kind ? 'info' : '')),
      {
        title: '',
        cell: (setting) => !setting.is_read_only && [
          setting.source === kind && action(`Remove ${setting.name}`, () => remove(setting), { symbol: 'undo', style: 'quiet' }),
          action(`Edit ${setting.name}`, () => edit(setting), { symbol: 'edit', style: 'quiet' }),
        ],
      },
    ],
  });
  const content = live(signal, {
    inCard: true,
    load: () => get('configs', { kind, name }, signal),
    show: (/** @type {Setting[]} */ settings) => table.show(settings
      .filter(({ source }) => !onlySet.checked || source !== 'default')
      .sort((a, b) => Number(b.source === kind) - Number(a.source === kind))),
  });
  onlySet.addEventListener('change', () => {
    setParameters({ set: onlySet.checked ? 'true' : '' });
    content.refresh();
  });
  return card(kind === 'broker' ? 'Settings' : null, content.element);
}
