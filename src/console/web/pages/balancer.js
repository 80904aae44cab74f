// The state of the cluster's own balancer, and its last moves.

import { post } from '../lib/api.js';
import { toast } from '../lib/dialogs.js';
import { h } from '../lib/dom.js';
import { dateTime, sentence } from '../lib/format.js';
import { Table } from '../lib/table.js';
import { action, badge, card } from '../lib/widgets.js';

/** Returns a function that shows a state. */
export function balancerCard() {
  /** @type {Table<BalancerAction>} */
  const table = new Table({
    pageSize: 10,
    columns: [{ title: 'Time', cell: ({ time }) => dateTime(time) }, { title: 'Action', cell: ({ text }) => text }],
  });
  /** @param {boolean} isPaused */
  const change = (isPaused) => post('balancer/pause', { is_paused: isPaused })
    .then(() => toast(isPaused ? 'Paused. Running moves go on.' : 'Resumed.'), (error) => toast(sentence(error), 'bad'));
  const pause = action('Pause', () => change(true));
  const resume = action('Resume', () => change(false));
  const summary = h('div', { class: 'row' });
  const element = card('Balancer', table.element, [summary, pause, resume]);

  return (/** @type {Balancer | null} */ balancer) => {
    element.hidden = !balancer || balancer.state === 'off';
    if (!balancer) return element;
    const { state, reason, actions } = balancer;
    const tone = state === 'balanced' ? 'good' : state === 'blocked' ? 'bad' : 'info';
    summary.replaceChildren(h('span', { class: 'muted' }, reason), badge(state.charAt(0).toUpperCase() + state.slice(1), tone));
    if (pause) pause.hidden = state === 'paused';
    if (resume) resume.hidden = state !== 'paused';
    table.show([...actions].reverse());
    table.element.hidden = actions.length === 0;
    return element;
  };
}
