// Builds elements. Strings always become text nodes: no code of the console parses markup.

/** @typedef {Node | string | number | null | undefined | false | Children} Child */
/** @typedef {Child[]} Children */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */

/**
 * @param {Child[]} children
 * @returns {Node[]}
 */
function nodesOf(children) {
  return children.flatMap((child) => {
    if (Array.isArray(child)) return nodesOf(child);
    if (child === null || child === undefined || child === false || child === '') return [];
    return child instanceof Node ? child : document.createTextNode(String(child));
  });
}

/**
 * Creates an element. A function under `onclick` and the like is a listener; false, null and undefined are left out.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value);
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, value === true ? '' : String(value));
  }
  for (const node of nodesOf(children)) element.append(node);
  return element;
}

/**
 * Replaces all children.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function fill(parent, ...children) {
  parent.replaceChildren(...nodesOf(children));
}

const focusable = 'a[href], button, input, select, textarea';

/**
 * Replaces only the children that differ, so that a refresh keeps the selection and the keyboard's place.
 * A child that looks the same keeps its listeners.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function patch(parent, ...children) {
  const nodes = nodesOf(children);
  nodes.forEach((node, index) => {
    const old = parent.childNodes[index];
    if (!old) return parent.append(node);
    if (old.isEqualNode(node)) return;
    const place = old instanceof Element ? [...old.querySelectorAll(focusable)].findIndex((each) => each === document.activeElement) : -1;
    old.replaceWith(node);
    const successor = node instanceof Element ? node.querySelectorAll(focusable)[place] : null;
    if (successor instanceof HTMLElement) successor.focus({ preventScroll: true });
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild?.remove();
}

const iconPaths = {
  alert: 'M12 3.5 2.5 20h19zM12 10v4.5M12 17.3v.2',
  clients: 'M9 3v5M15 3v5M6 8h12v4a6 6 0 0 1-12 0zM12 18v3',
  check: 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM8 12.3l2.8 2.7L16 9.5',
  cluster: 'M3.5 4h17v6.5h-17zM3.5 13.5h17V20h-17zM7 7.2h.2M7 16.8h.2',
  download: 'M12 4v11M7.5 10.5 12 15l4.5-4.5M4.5 19.5h15',
  edit: 'M4 20l1-4.5L16 4.5 19.5 8l-11 11zM13.5 7l3.5 3.5',
  groups: 'M12.5 8a3.5 3.5 0 1 1-7 0 3.5 3.5 0 0 1 7 0zM2.5 20a6.5 5.5 0 0 1 13 0M16 4.7a3.5 3.5 0 0 1 0 6.6M18 15a6 5.5 0 0 1 3.5 5',
  info: 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM12 11v5.5M12 7.7v.2',
  left: 'M14.5 6l-6 6 6 6',
  lock: 'M5 10.5h14V20H5zM8 10.5V8a4 4 0 0 1 8 0v2.5',
  logout: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
  mirrors: 'M9 9h11.5v11.5H9zM15 9V3.5H3.5V15H9',
  moves: 'M4 8h15M15.5 4l4 4-4 4M20 16H5M8.5 12l-4 4 4 4',
  play: 'M7 4.5v15L19 12z',
  plus: 'M12 5v14M5 12h14',
  right: 'M9.5 6l6 6-6 6',
  schemas: 'M9 4C6 4 7 8 6.5 10c-.3 1.2-1.2 2-2.5 2 1.3 0 2.2.8 2.5 2C7 16 6 20 9 20M15 4c3 0 2 4 2.5 6 .3 1.2 1.2 2 2.5 2-1.3 0-2.2.8-2.5 2-.5 2 .5 6-2.5 6',
  search: 'M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0zM15.3 15.3 20 20',
  send: 'M21 3 3 10.5l7.5 3 3 7.5zM10.5 13.5 21 3',
  shield: 'M12 3 4.5 6v6c0 4.5 3.3 7.6 7.5 9 4.2-1.4 7.5-4.5 7.5-9V6z',
  theme: 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM12 3v18M12 8l6-2.5M12 13l8.5-3.5M12 18l8.8-3.7',
  topics: 'M12 3.5 3 8l9 4.5L21 8zM3 12l9 4.5 9-4.5M3 16l9 4.5 9-4.5',
  trash: 'M4 7h16M9.5 7V4h5v3M6 7l1 13h10l1-13',
  undo: 'M4 5v5h5M4.5 10A8 8 0 1 1 4.3 14',
  user: 'M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM4.5 20.5a7.5 5.5 0 0 1 15 0',
};

/** @typedef {keyof typeof iconPaths} IconName */

/** @param {IconName} name */
export function icon(name) {
  const namespace = 'http://www.w3.org/2000/svg';
  const svg = document.createElementNS(namespace, 'svg');
  svg.setAttribute('class', 'icon');
  svg.setAttribute('viewBox', '0 0 24 24');
  svg.setAttribute('aria-hidden', 'true');
  svg.appendChild(document.createElementNS(namespace, 'path')).setAttribute('d', iconPaths[name]);
  return svg;
}
