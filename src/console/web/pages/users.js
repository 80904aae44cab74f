// The users of SCRAM.

import { get, post } from '../lib/api.js';
import { confirmDialog, openDialog, toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { live } from '../lib/live.js';
import { href } from '../lib/location.js';
import { Table, textColumn } from '../lib/table.js';
import { action, badge, card, emptyState, field, input, page } from '../lib/widgets.js';

/** @import { View } from '../lib/location.js' */

/** @param {View} view */
export function usersPage({ signal }) {
  /** @param {User} [user] without one, a new user */
  const setPassword = (user) => {
    const name = input('name', { required: true, value: user?.name });
    const password = input('password', { required: true, type: 'password', autocomplete: 'new-password' });
    const repeated = input('repeated', { required: true, type: 'password', autocomplete: 'new-password' });
    openDialog({
      title: user ? `Change the password of ${user.name}` : 'Create a user',
      body: [!user && field('Name', name), field('Password', password), field('The password again', repeated)],
      confirm: user ? 'Change' : 'Create',
      async submit() {
        if (password.value !== repeated.value) throw new Error('the two passwords differ');
        await post('user/set', { name: name.value, password: password.value, is_new: !user });
        toast(user ? 'Changed the password.' : `Created user ${name.value}.`);
        content.refresh();
      },
    });
  };
  /** @param {User} user */
  const remove = ({ name }) => confirmDialog({
    title: `Delete user ${name}?`,
    text: 'The user can no longer log in, even with a delegation token. Open connections end. The ACLs for this name stay.',
    confirm: 'Delete the user',
    async submit() {
      await post('user/delete', { name });
      toast(`Deleted user ${name}.`);
      content.refresh();
    },
  });
  /** @type {Table<User>} */
  const table = new Table({
    filter: { label: 'Filter users', text: (user) => user.name },
    empty: emptyState('user', 'No users', 'Users of PLAIN, OAuth, Kerberos and certificates are not stored in the cluster.'),
    columns: [
      textColumn('User', (user) => user.name),
      { title: 'Mechanisms', cell: (user) => h('div', { class: 'row tight' }, user.mechanisms.map((mechanism) => badge(mechanism))) },
      { title: 'Rights', cell: (user) => h('a', { href: href(['acls'], { filter: `User:${user.name}` }) }, 'Show ACLs') },
      {
        title: '',
        cell: (user) => [
          action(`Change the password of ${user.name}`, () => setPassword(user), { symbol: 'edit', style: 'quiet' }),
          action(`Delete ${user.name}`, () => remove(user), { symbol: 'trash', style: 'quiet' }),
        ],
      },
    ],
  });
  const content = live(signal, { load: () => get('users', {}, signal), show: (users) => table.show(users), inCard: true });
  return page({ title: 'Users', note: 'Accounts that log in by SCRAM', actions: action('Create a user', () => setPassword(), { symbol: 'plus', style: 'primary' }) },
    card(null, content.element));
}
