// The frame around the pages: login, navigation, theme and keys.

import { denied, get, post, session } from './lib/api.js';
import { toast } from './lib/dialogs.js';
import { fill, h, icon } from './lib/dom.js';
import { sentence } from './lib/format.js';
import { errorState, repeat } from './lib/live.js';
import { currentParts, href } from './lib/location.js';
import { finishSignOn } from './lib/sso.js';
import { button, card, emptyState, notice, page } from './lib/widgets.js';
import { aclsPage } from './pages/acls.js';
import { brokerPage } from './pages/broker.js';
import { clientsPage } from './pages/clients.js';
import { clusterPage } from './pages/cluster.js';
import { groupPage } from './pages/group.js';
import { groupsPage } from './pages/groups.js';
import { brand, loginPage } from './pages/login.js';
import { mirrorsPage } from './pages/mirrors.js';
import { movesPage } from './pages/moves.js';
import { rulesPage } from './pages/rules.js';
import { schemasPage } from './pages/schemas.js';
import { subjectPage } from './pages/subject.js';
import { topicPage } from './pages/topic.js';
import { topicsPage } from './pages/topics.js';
import { usersPage } from './pages/users.js';

/** @import { IconName } from './lib/dom.js' */
/** @import { View } from './lib/location.js' */
/** @typedef {(view: View) => HTMLElement} Page */

/** @type {{ part: string, label: string, symbol: IconName, list: Page, item?: Page }[]} */
const sections = [
  { part: 'cluster', label: 'Cluster', symbol: 'cluster', list: clusterPage, item: brokerPage },
  { part: 'topics', label: 'Topics', symbol: 'topics', list: topicsPage, item: topicPage },
  { part: 'groups', label: 'Groups', symbol: 'groups', list: groupsPage, item: groupPage },
  { part: 'clients', label: 'Clients', symbol: 'clients', list: clientsPage },
  { part: 'schemas', label: 'Schemas', symbol: 'schemas', list: schemasPage, item: subjectPage },
  { part: 'moves', label: 'Moves', symbol: 'moves', list: movesPage },
  { part: 'mirrors', label: 'Mirrors', symbol: 'mirrors', list: mirrorsPage },
  { part: 'users', label: 'Users', symbol: 'user', list: usersPage },
  { part: 'acls', label: 'ACLs', symbol: 'shield', list: aclsPage },
  { part: 'rules', label: 'Rules', symbol: 'check', list: rulesPage },
];

const app = /** @type {HTMLElement} */ (document.getElementById('app'));
const main = h('main', { tabindex: -1 });
const banner = h('div', { class: 'banner', hidden: true });
const navigation = h('nav', { 'aria-label': 'Main' },
  sections.map(({ part, label, symbol }) => h('a', { href: href([part]) }, icon(symbol), label)));
const darkSystem = matchMedia('(prefers-color-scheme: dark)');
let view = new AbortController();

function leaveView() {
  view.abort();
  view = new AbortController();
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
}

function missingPage() {
  return page({ title: 'Not found' }, card(null, emptyState('search', 'There is no such page', 'Choose one from the navigation.')));
}

/** A page that waits for the controller cannot name the cause itself. */
function watchQuorum() {
  const { signal } = view;
  repeat(signal, 1500, async () => {
    /** @type {{ warning: string } | null} */
    const standing = await get('standing', {}, signal).catch(() => null);
    if (standing && standing.warning !== banner.textContent) fill(banner, standing.warning && notice('bad', standing.warning));
    banner.hidden = !banner.textContent;
    return true;
  });
}

function showView() {
  if (session.principal === null) return;
  leaveView();
  watchQuorum();
  const [part = 'cluster', ...parts] = currentParts();
  const section = sections.find((each) => each.part === part);
  for (const entry of navigation.children) entry.ariaCurrent = entry.getAttribute('href') === href([part]) ? 'page' : null;
  const cameByTab = document.activeElement?.matches('.tabs a');
  fill(main, ((parts.length ? section?.item : section?.list) ?? missingPage)({ parts, signal: view.signal }));
  /** @type {HTMLElement | null} */ ((cameByTab && main.querySelector('.tabs [aria-current]')) || main.querySelector('h1'))?.focus();
}

/** Changes to the other theme. That of the system is not stored, so the page follows the system again. */
function switchTheme() {
  const system = darkSystem.matches ? 'dark' : 'light';
  const { dataset } = document.documentElement;
  const next = (dataset.theme === 'system' ? system : dataset.theme) === 'dark' ? 'light' : 'dark';
  dataset.theme = next === system ? 'system' : next;
  localStorage.setItem('moldau-theme', dataset.theme);
  dispatchEvent(new Event('themechange'));
}

async function logOut() {
  await post('logout').then(() => start(), (error) => toast(sentence(error), 'bad'));
}

function frame() {
  const name = session.needs_login ? session.principal?.replace(/^User:/, '') : 'Anonymous';
  const groups = session.groups.map((group) => group.replace(/^Group:/, '')).join(', ');
  const skip = button('Skip to the content', () => main.focus());
  skip.classList.add('skip');
  return h('div', { class: 'frame' }, skip,
    h('aside', { class: 'sidebar' }, brand(), navigation,
      h('div', { class: 'account' },
        h('div', { class: 'who' }, h('div', { title: name }, name),
          groups && h('div', { class: 'muted small', title: `Groups: ${groups}` }, groups),
          session.is_read_only && h('div', { class: 'muted small' }, 'Read-only')),
        button('Switch between light and dark', switchTheme, { symbol: 'theme', style: 'quiet' }),
        session.needs_login && button('Log out', logOut, { symbol: 'logout', style: 'quiet' }))),
    h('div', {}, banner, main));
}

/** @param {string} [reason] why the user has to log in again */
async function start(reason) {
  leaveView();
  session.principal = null;
  denied.cluster = false;
  try {
    Object.assign(session, await get('session'));
  } catch (error) {
    fill(app, h('div', { class: 'login' }, errorState(error, () => start())));
    return;
  }
  if (session.principal === null) {
    fill(app, loginPage(() => start(), reason));
    /** @type {HTMLElement | null} */ (app.querySelector('input:enabled, button'))?.focus();
    return;
  }
  fill(app, frame());
  showView();
}

addEventListener('hashchange', showView);
addEventListener('loginended', () => start('Your login has ended.'));
darkSystem.addEventListener('change', () => dispatchEvent(new Event('themechange')));
addEventListener('keydown', (event) => {
  const isTyping = document.activeElement?.matches('input, select, textarea');
  const search = main.querySelector('input[type="search"]');
  if (event.key !== '/' || isTyping || !(search instanceof HTMLElement)) return;
  event.preventDefault();
  search.focus();
});
Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
finishSignOn().then(() => start(), (error) => start(sentence(error)));
