// The URL's fragment holds the whole view, such as #/topics/orders/records?filter=paid.

/** @typedef {{ parts: string[], signal: AbortSignal }} View The signal is aborted when the user leaves the view. */

/**
 * @param {(string | number)[]} parts
 * @param {Record<string, string | number>} parameters
 */
export function href(parts, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).map(([name, value]) => [name, String(value)])).toString();
  return `#/${parts.map(encodeURIComponent).join('/')}${query ? '?' : ''}${query}`;
}

/** @param {Parameters<typeof href>} target */
export function go(...target) {
  if (location.hash === href(...target)) reload();
  else location.hash = href(...target);
}

/** Builds the present view again. */
export function reload() {
  dispatchEvent(new Event('hashchange'));
}

function split() {
  const [path = '', ...query] = location.hash.replace(/^#\/?/, '').split('?');
  return { path, query: new URLSearchParams(query.join('?')) };
}

export function currentParts() {
  try {
    return split().path.split('/').filter(Boolean).map(decodeURIComponent);
  } catch {
    return [split().path];
  }
}

/** @param {string} name */
export function parameter(name) {
  return split().query.get(name) ?? '';
}

/**
 * Changes the URL without building the view again. An empty value removes its parameter.
 * @param {Record<string, string>} changes
 * @param {boolean} isNewEntry the browser's Back then returns to the present view
 */
export function setParameters(changes, isNewEntry = false) {
  const { query } = split();
  for (const [name, value] of Object.entries(changes)) {
    if (value) query.set(name, value);
    else query.delete(name);
  }
  history[isNewEntry ? 'pushState' : 'replaceState'](null, '', href(currentParts(), Object.fromEntries(query)));
}
