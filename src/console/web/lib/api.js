// Calls the console's API. All URLs are relative, so that a proxy may serve the console under any prefix.

export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no response
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** @type {Session} */
export const session = {
  principal: null,
  groups: [],
  needs_login: false,
  accepts_passwords: false,
  accepts_tokens: false,
  has_sso: false,
  cluster_name: '',
  is_read_only: true,
  has_registry: false,
};

/** What the user has been denied. Brokers audit each denial, so pages that refresh do not ask again. */
export const denied = { cluster: false };

/** @typedef {Record<string, string | number | boolean | undefined>} Query */

/**
 * @param {string} path
 * @param {Query} query
 */
export function urlOf(path, query = {}) {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${encodeURIComponent(value)}`));
  return `api/${path}${pairs.length ? '?' : ''}${pairs.join('&')}`;
}

/**
 * @param {number} status
 * @param {string} message
 */
function failure(status, message) {
  if (status === 401 && session.principal !== null) dispatchEvent(new Event('loginended'));
  return new ApiError(status, message);
}

/**
 * @param {string} url
 * @param {RequestInit} options
 */
async function send(url, options) {
  const response = await fetch(url, options).catch((error) => {
    throw options.signal?.aborted ? error : new ApiError(0, 'the node does not respond');
  });
  if (response.ok) return response;
  const body = await response.json().catch(() => ({}));
  throw failure(response.status, body.message ?? `the response has the status ${response.status}`);
}

/**
 * @param {object} body
 * @param {AbortSignal} [signal]
 * @returns {RequestInit}
 */
function jsonPost(body, signal) {
  return { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body), signal };
}

/**
 * @param {string} path
 * @param {Query} [query]
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
export async function get(path, query, signal) {
  // With the cache, Chromium holds a request until an earlier one for the same URL has ended.
  return (await send(urlOf(path, query), { signal, cache: 'no-store' })).json();
}

/**
 * @param {string} path
 * @param {object} body
 * @returns {Promise<any>}
 */
export async function post(path, body = {}) {
  return (await send(urlOf(path), jsonPost(body))).json();
}

/**
 * Yields the lines of a search or tail as they arrive, up to the last one.
 * @param {string} path
 * @param {object} body
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<FeedLine[]>}
 */
export async function* feed(path, body, signal) {
  const response = await send(urlOf(path), jsonPost(body, signal));
  const reader = /** @type {ReadableStream} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const piece = await reader.read().catch(() => null);
    if (!piece || piece.done) throw new ApiError(0, 'the connection to the node has ended');
    const texts = (rest + piece.value).split('\n');
    rest = texts.pop() ?? '';
    /** @type {FeedLine[]} */
    const lines = texts.map((text) => JSON.parse(text));
    yield lines;
    const last = lines.at(-1);
    if (last?.error) throw failure(last.status ?? 0, last.error);
    if (last?.end) return;
  }
}

/**
 * Gets a path whose sizes need the right to describe the cluster.
 * @param {string} path
 * @param {Query} query
 * @param {AbortSignal} signal
 */
export async function getWithSizes(path, query, signal) {
  const result = await get(path, { ...query, with_bytes: !denied.cluster }, signal);
  if (!(result.has_bytes ?? 'bytes' in result)) denied.cluster = true;
  return result;
}
