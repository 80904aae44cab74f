// Indents and colours JSON as text. Parsing it would round large numbers and reorder members.

import { h } from './dom.js';

const token = /"(?:[^"\\]+|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const maxColoredLength = 100_000;
const maxIndent = 40;

/** @param {string} text */
function isStructured(text) {
  if (text.length > 10 * maxColoredLength || !/^\s*[{[]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns any other text than a JSON object or array as it is.
 * @param {string} text
 */
export function indented(text) {
  if (!isStructured(text)) return text;
  let depth = 0;
  const lineBreak = () => `\n${'  '.repeat(Math.min(depth, maxIndent))}`;
  return (text.match(token) ?? []).map((each, index, tokens) => {
    if (each === '{' || each === '[') {
      depth += 1;
      return /^[}\]]/.test(tokens[index + 1] ?? '') ? each : each + lineBreak();
    }
    if (each === '}' || each === ']') {
      depth -= 1;
      return /^[{[]/.test(tokens[index - 1] ?? '') ? each : lineBreak() + each;
    }
    return each === ',' ? each + lineBreak() : each === ':' ? ': ' : each;
  }).join('');
}

/**
 * Returns a block of text, in which JSON is indented and coloured.
 * @param {string} text
 */
export function codeBlock(text) {
  const shown = indented(text);
  const block = h('pre', { class: 'code', tabindex: 0 });
  let end = 0;
  if (shown.length <= maxColoredLength && isStructured(text)) {
    for (const { 0: each, index } of shown.matchAll(token)) {
      if ('{}[],:'.includes(each)) continue;
      const kind = shown[index + each.length] === ':' ? 'name' : each.startsWith('"') ? 'text' : 'atom';
      block.append(shown.slice(end, index), h('span', { class: `json-${kind}` }, each));
      end = index + each.length;
    }
  }
  block.append(shown.slice(end));
  return block;
}
