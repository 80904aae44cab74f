// Lists, adds and deletes ACLs.

import { get, post } from '../lib/api.js';
import { confirmDialog, openDialog, toast } from '../lib/dialogs.js';
import { fill, h } from '../lib/dom.js';
import { plural, sentence } from '../lib/format.js';
import { live } from '../lib/live.js';
import { Table, textColumn } from '../lib/table.js';
import { action, badge, card, checkbox, emptyState, field, input, page, reveal, select } from '../lib/widgets.js';

/** @import { View } from '../lib/location.js' */

/** @type {Record<string, string[]>} */
const operationsByResource = {
  Topic: ['Read', 'Write', 'Describe', 'Create', 'Delete', 'Alter', 'DescribeConfigs', 'AlterConfigs'],
  Group: ['Read', 'Describe', 'Delete', 'DescribeConfigs', 'AlterConfigs'],
  Cluster: ['Describe', 'Create', 'Alter', 'DescribeConfigs', 'AlterConfigs', 'ClusterAction', 'IdempotentWrite'],
  TransactionalId: ['Write', 'Describe', 'TwoPhaseCommit'],
  DelegationToken: ['Describe'],
  User: ['CreateTokens', 'DescribeTokens'],
};

/** @param {string} name */
function fullPrincipal(name) {
  const type = /^\s*group:/i.test(name) ? 'Group' : 'User';
  return `${type}:${name.trim().replace(/^(user|group):\s*/i, '')}`;
}

/**
 * Reads a name as the command line does: a star at the end makes it a prefix.
 * @param {string} resource
 * @param {string} name
 * @param {string} pattern
 */
function resourcePattern(resource, name, pattern) {
  if (resource === 'Cluster') return { name: 'kafka-cluster', pattern: 'literal' };
  if (name === '*') return { name, pattern: 'literal' };
  const full = resource === 'User' ? fullPrincipal(name) : name;
  return full.endsWith('*') ? { name: full.slice(0, -1), pattern: 'prefixed' } : { name: full, pattern };
}

/**
 * @param {string | undefined} topic
 * @param {() => unknown} onDone
 */
function addAcls(topic, onDone) {
  const principal = input('principal', { required: true, placeholder: 'User:alice or Group:admins' });
  const permission = select('permission', ['Allow', 'Deny']);
  const resource = select('resource', Object.keys(operationsByResource));
  const pattern = select('pattern', [['literal', 'Is'], ['prefixed', 'Begins with']]);
  const name = input('name', { required: true, value: topic, placeholder: '* for all' });
  const host = input('host', { required: true, value: '*' });
  const nameFields = [field('Match', pattern), field('Name', name)];
  const operations = h('div', { class: 'checks' });
  const adjust = () => {
    for (const each of nameFields) reveal(each, resource.value !== 'Cluster');
    fill(operations, [...operationsByResource[resource.value] ?? [], 'All'].map((value) => checkbox(value, input('operation', { value }))));
  };
  resource.addEventListener('change', adjust);
  adjust();
  openDialog({
    title: 'Add ACLs',
    body: [
      h('div', { class: 'fields' }, field('Principal', principal), field('Permission', permission)),
      h('div', { class: 'fields' }, field('Resource', resource), nameFields),
      h('fieldset', {}, h('legend', {}, 'Operations'), operations),
      field('From host', host, 'An IP address, a range such as 10.0.0.0/8, or * for all.'),
    ],
    confirm: 'Add',
    async submit() {
      const common = {
        principal: fullPrincipal(principal.value),
        permission: permission.value,
        resource: resource.value,
        host: host.value.trim(),
        ...resourcePattern(resource.value, name.value.trim(), pattern.value),
      };
      const acls = [...operations.querySelectorAll('input')].filter((box) => box.checked).map((box) => ({ ...common, operation: box.value }));
      if (acls.length === 0) throw new Error('choose at least one operation');
      const { warnings } = await post('acls/add', { acls });
      toast(`Added ${plural(acls.length, 'ACL')}.`);
      for (const warning of warnings) toast(sentence(warning), 'bad');
      onDone();
    },
  });
}

/** @param {Acl} acl */
function describe({ permission, principal, operation, resource, pattern, name }) {
  return `${permission} ${principal} to ${operation} ${resource} ${pattern === 'prefixed' ? 'beginning with ' : ''}${name}`;
}

/**
 * @param {AbortSignal} signal
 * @param {string} [topic] only the ACLs that apply to it are listed
 */
function aclList(signal, topic) {
  /** @param {Acl} acl */
  const remove = (acl) => confirmDialog({
    title: 'Delete this ACL?',
    text: `“${describe(acl)}” ends at once, also for open connections.`,
    confirm: 'Delete the ACL',
    async submit() {
      await post('acls/delete', { acls: [acl] });
      toast('Deleted the ACL.');
      content.refresh();
    },
  });
  const add = action('Add ACLs', () => addAcls(topic, content.refresh), { symbol: 'plus', style: topic ? undefined : 'primary' });
  /** @type {Table<Acl>} */
  const table = new Table({
    filter: { label: 'Filter ACLs', text: (acl) => Object.values(acl).join(' ') },
    tools: topic && h('div', { class: 'push' }, add),
    empty: emptyState('shield', 'No ACLs', 'Without one, only super users have access, unless allow.everyone.if.no.acl.found is set.'),
    columns: [
      textColumn('Principal', (acl) => acl.principal),
      textColumn('Permission', (acl) => acl.permission, (acl) => badge(acl.permission, acl.permission === 'Allow' ? 'good' : 'bad')),
      textColumn('Operation', (acl) => acl.operation),
      textColumn('Resource', (acl) => acl.resource),
      textColumn('Name', (acl) => acl.name, (acl) => [h('span', { class: 'mono' }, acl.name), ' ', acl.pattern === 'prefixed' && badge('Prefix')]),
      textColumn('Host', (acl) => acl.host),
      { title: '', cell: (acl) => action(`Delete: ${describe(acl)}`, () => remove(acl), { symbol: 'trash', style: 'quiet' }) },
    ],
  });
  const content = live(signal, { load: () => get('acls', { topic }, signal), show: (acls) => table.show(acls), inCard: true });
  return { element: card(null, content.element), add };
}

/**
 * @param {AbortSignal} signal
 * @param {string} topic
 */
export function aclCard(signal, topic) {
  return aclList(signal, topic).element;
}

/** @param {View} view */
export function aclsPage({ signal }) {
  const { element, add } = aclList(signal);
  return page({ title: 'ACLs', note: 'Who may do what. A denial takes precedence.', actions: add }, element);
}
