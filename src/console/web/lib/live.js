// Loads data into a part of a page and keeps it up to date, with states for loading and errors.

import { ApiError } from './api.js';
import { h, patch } from './dom.js';
import { sentence } from './format.js';
import { button, card, emptyState, notice, skeleton } from './widgets.js';

/** @import { Child } from './dom.js' */

/** Longer than the node's timeout for a broker, whose error says more. */
const overdueMs = 15_000;

/** @param {unknown} error */
function statusOf(error) {
  return error instanceof ApiError ? error.status : 0;
}

/**
 * @param {unknown} error
 * @param {() => unknown} retry
 */
export function errorState(error, retry) {
  if (statusOf(error) === 403) return emptyState('lock', 'You have no permission for this', sentence(error));
  if (statusOf(error) === 404) return emptyState('search', 'Not found', sentence(error));
  return emptyState('alert', 'This could not be loaded', sentence(error), button('Try again', retry));
}

/**
 * Calls `step` now and after each pause while the tab is visible, until it returns false.
 * @param {AbortSignal} signal
 * @param {number} pauseMs
 * @param {() => Promise<boolean>} step
 * @returns {() => void} calls it without waiting for the pause
 */
export function repeat(signal, pauseMs, step) {
  let timer = 0;
  let isRunning = false;
  let isDueAgain = false;
  const run = async () => {
    clearTimeout(timer);
    isDueAgain = isRunning;
    if (signal.aborted || isRunning) return;
    isRunning = true;
    const goesOn = await step();
    isRunning = false;
    if (isDueAgain) run();
    else if (goesOn) timer = setTimeout(runIfVisible, pauseMs);
  };
  const runIfVisible = () => {
    if (document.hidden) document.addEventListener('visibilitychange', run, { once: true, signal });
    else run();
  };
  run();
  return run;
}

/**
 * If a refresh fails or is overdue, the old content stays under a warning. A denial ends the refreshes.
 * @template Data
 * @param {AbortSignal} signal
 * @param {{ load: () => Promise<Data>, show: (data: Data) => Child, everyMs?: number, inCard?: boolean }} source
 *   `inCard`: the states need no card of their own
 */
export function live(signal, { load, show, everyMs = 0, inCard = false }) {
  /** @param {HTMLElement} state */
  const framed = (state) => (inCard ? state : card(null, state));
  const warning = h('div', { class: inCard ? 'outdated padded' : 'outdated', hidden: true });
  const content = h('div', { class: !inCard && 'stack' }, framed(skeleton()));
  let hasData = false;
  const refresh = repeat(signal, everyMs, async () => {
    // The request goes on, because a large or damaged cluster may need longer.
    const overdue = setTimeout(() => {
      patch(warning, notice('warn', [hasData && 'This is out of date. ', 'The node has not responded yet.']));
      warning.hidden = false;
    }, overdueMs);
    try {
      const data = await load();
      if (signal.aborted) return false;
      patch(content, show(data));
      hasData = warning.hidden = true;
    } catch (error) {
      if (signal.aborted) return false;
      if (!(error instanceof ApiError)) reportError(error);
      hasData &&= ![403, 404].includes(statusOf(error));
      warning.hidden = !hasData;
      if (hasData) patch(warning, notice('warn', `This is out of date. ${sentence(error)}`));
      else patch(content, framed(errorState(error, () => refresh())));
      if (statusOf(error) === 403) return false;
    } finally {
      clearTimeout(overdue);
    }
    return everyMs > 0;
  });
  return {
    element: h('div', { class: !inCard && 'stack' }, warning, content),
    /** Loads now, and once more soon: a broker learns of a change a moment after it has confirmed it. */
    refresh() {
      refresh();
      setTimeout(refresh, 600);
    },
  };
}
