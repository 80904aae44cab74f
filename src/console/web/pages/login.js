// Asks for a password or a token, or leads to the identity provider.

import { post, session } from '../lib/api.js';
import { fill, h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { href } from '../lib/location.js';
import { startSignOn } from '../lib/sso.js';
import { emptyState, field, input, notice, reveal, select } from '../lib/widgets.js';

export function brand() {
  return h('a', { class: 'brand', href: href([]) }, h('img', { src: 'icon.svg', alt: '', width: 28, height: 28 }),
    h('div', {}, 'Moldau', session.cluster_name && h('div', { class: 'cluster-name' }, session.cluster_name)));
}

/**
 * @param {() => unknown} onLogin
 * @param {string} [reason]
 */
export function loginPage(onLogin, reason) {
  document.title = 'Log in · Moldau';
  if (!session.accepts_passwords && !session.accepts_tokens) {
    return h('main', { class: 'login' }, emptyState('lock', 'No login is possible here',
      'The console needs a listener with SCRAM, PLAIN or OAUTHBEARER. The setting moldau.console.security names it.'));
  }
  const user = input('user', { required: true, autocomplete: 'username', autocapitalize: 'none' });
  const password = input('password', { required: true, type: 'password', autocomplete: 'current-password' });
  const token = input('token', { required: true, type: 'password' });
  const byPassword = h('div', { class: 'stack' }, field('User', user), field('Password', password));
  const byToken = field('OAuth token', token);
  /** @type {[value: string, label: string][]} */
  const methods = [];
  if (session.has_sso) methods.push(['sso', 'Single sign-on']);
  if (session.accepts_passwords) methods.push(['password', 'Password']);
  if (session.accepts_tokens) methods.push(['token', 'Token']);
  const method = select('method', methods);
  const showMethod = () => {
    reveal(byPassword, method.value === 'password');
    reveal(byToken, method.value === 'token');
  };
  method.addEventListener('change', showMethod);
  showMethod();

  const message = h('div', { hidden: !reason }, reason && notice('info', reason));
  const submit = h('button', { class: 'button primary' }, 'Log in');
  /** @param {Event} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    if (submit.ariaBusy) return;
    submit.ariaBusy = 'true';
    try {
      if (method.value === 'sso') {
        await startSignOn();
      } else {
        await post('login', method.value === 'token' ? { token: token.value.trim() } : { user: user.value, password: password.value });
        await onLogin();
      }
    } catch (error) {
      fill(message, notice('bad', sentence(error)));
      message.hidden = false;
    }
    submit.ariaBusy = null;
  };
  return h('main', { class: 'login' }, h('form', { class: 'card stack', onsubmit },
    brand(),
    h('div', {}, h('h1', {}, 'Log in'), h('p', { class: 'muted' }, !session.has_sso && 'Use your Kafka credentials. ', 'Your ACLs apply.')),
    methods.length > 1 && field('Method', method),
    byPassword, byToken, message, submit));
}
