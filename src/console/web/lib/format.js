// Numbers, sizes, times and messages for people.

export const none = '–';

const whole = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });

/** @param {number | string | null | undefined} value a string holds an integer of any size */
export function count(value) {
  if (value === null || value === undefined) return none;
  return whole.format(typeof value === 'string' ? BigInt(value) : value);
}

/** @param {number} value */
export function compact(value) {
  return short.format(value);
}

/** @param {number | null | undefined} value */
export function bytes(value) {
  if (value === null || value === undefined || value < 0) return none;
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  const scaled = value / 1024 ** power;
  return `${scaled.toFixed(power > 0 && scaled < 100 ? 1 : 0)} ${units[power]}`;
}

/**
 * Uses powers of ten, so that the round values on an axis stay round.
 * @param {number} value per second
 */
export function byteRate(value) {
  const power = Math.min(Math.floor(Math.log10(Math.max(value, 1)) / 3), 4);
  return `${Number((value / 1000 ** power).toPrecision(3))} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}/s`;
}

/**
 * @param {number} amount
 * @param {string} noun
 */
export function plural(amount, noun) {
  return `${count(amount)} ${noun}${amount === 1 ? '' : 's'}`;
}

/**
 * Returns the local time as "2026-03-01 14:05:09.120", or the number if it is no date.
 * @param {number | string} ms
 */
export function dateTime(ms) {
  const date = new Date(Number(ms));
  if (Number(ms) < 0 || !(date.getFullYear() < 9999)) return Number(ms) === -1 ? none : String(ms);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, -1).replace('T', ' ');
}

/** @param {number} ms */
export function duration(ms) {
  /** @type {[number, string][]} */
  const units = [[86_400_000, 'd'], [3_600_000, 'h'], [60_000, 'min'], [1000, 's']];
  const [size, unit] = units.find(([each]) => ms >= each) ?? [1, 'ms'];
  return `${Number((ms / size).toFixed(1))} ${unit}`;
}

/** @type {[suffix: string, units: Record<string, number>][]} */
const settingUnits = [
  ['.ms', { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 }],
  ['.bytes', { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40, PiB: 2 ** 50 }],
];

/**
 * Returns a setting's value with its unit applied, as in "7d" or "1.5 GiB". Other values stay as they are.
 * @param {string} name
 * @param {string} text
 */
export function settingValue(name, text) {
  const [, amount, unit = ''] = /^\s*(\d+(?:\.\d+)?)\s*([A-Za-z]+)\s*$/.exec(text) ?? [];
  const factor = settingUnits.find(([suffix]) => name.endsWith(suffix))?.[1][unit];
  const value = Math.round(Number(amount) * Number(factor));
  return Number.isSafeInteger(value) ? String(value) : text;
}

/**
 * Returns an error's message as a sentence.
 * @param {unknown} error
 */
export function sentence(error) {
  const text = error instanceof Error ? error.message : String(error);
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.?!]$/.test(text) ? '' : '.');
}

/**
 * Returns null if no value is known.
 * @param {(number | null | undefined)[]} values
 */
export function sum(values) {
  const known = values.filter((value) => typeof value === 'number');
  return known.length ? known.reduce((total, value) => total + value, 0) : null;
}
