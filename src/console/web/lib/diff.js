// The difference between two texts, by lines.

import { h } from './dom.js';

/** @typedef {{ text: string, from?: number, to?: number }} DiffLine with its numbers in the old and the new text */

/** A larger change is shown as one block that was replaced. */
const maxComparisons = 16_000_000;

/**
 * @param {string[]} old
 * @param {string[]} now
 * @returns {DiffLine[]}
 */
function diffLines(old, now) {
  let head = 0;
  while (head < old.length && old[head] === now[head]) head += 1;
  let [oldEnd, nowEnd] = [old.length, now.length];
  while (oldEnd > head && nowEnd > head && old[oldEnd - 1] === now[nowEnd - 1]) [oldEnd, nowEnd] = [oldEnd - 1, nowEnd - 1];

  // The length of the longest common subsequence from each pair of lines on.
  const width = nowEnd - head + 1;
  const cells = (oldEnd - head + 1) * width;
  const lengths = new Uint16Array(cells <= maxComparisons ? cells : 0);
  const common = (/** @type {number} */ i, /** @type {number} */ j) => lengths[(i - head) * width + j - head] ?? 0;
  for (let i = oldEnd - 1; i >= head && lengths.length > 0; i -= 1) {
    for (let j = nowEnd - 1; j >= head; j -= 1) {
      lengths[(i - head) * width + j - head] = old[i] === now[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }

  const lines = [];
  for (let i = 0, j = 0; i < old.length || j < now.length;) {
    const isShared = i < head || (i >= oldEnd && j >= nowEnd) || (i < oldEnd && j < nowEnd && old[i] === now[j]);
    if (isShared) lines.push({ text: old[i] ?? '', from: ++i, to: ++j });
    else if (j >= nowEnd || (i < oldEnd && common(i + 1, j) >= common(i, j + 1))) lines.push({ text: old[i] ?? '', from: ++i });
    else lines.push({ text: now[j] ?? '', to: ++j });
  }
  return lines;
}

/**
 * @param {string} old
 * @param {string} now
 */
export function diffTable(old, now) {
  const rows = diffLines(old.trimEnd().split('\n'), now.trimEnd().split('\n')).map(({ text, from, to }) =>
    h('tr', { class: !from ? 'added' : !to && 'removed' },
      h('td', {}, from), h('td', {}, to), h('td', {}, !from ? '+' : !to && '−'), h('td', {}, text)));
  return h('table', { class: 'diff', 'aria-label': 'Differences' }, h('tbody', {}, rows));
}
