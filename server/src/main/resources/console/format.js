// Numbers, sizes and times as text.

/** @param {number} value */
export const count = (value) => value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 });

/** @param {number | undefined} value */
export const known = (value) => (value === undefined ? "unknown" : count(value));

/** Undefined if a value is. @param {(number | undefined)[]} values */
export const total = (values) => values.reduce((sum, value) => (sum === undefined || value === undefined ? undefined : sum + value), 0);

/** @param {number} value */
export const compact = (value) => value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });

/** @param {number} value @param {string} noun */
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

/** In powers of ten. @param {number} value */
export function bytes(value) {
  const units = ["B", "kB", "MB", "GB", "TB", "PB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, value)) / 3));
  return `${count(value / 1000 ** power)} ${units[power]}`;
}

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${count(seconds / 3600)} h`;
}

/** In the browser's time zone. @param {number} ms */
export function time(ms) {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? String(ms) : date.toLocaleString("sv");
}

/** DYNAMIC_TOPIC becomes "dynamic topic". @param {string} constant */
export const words = (constant) => constant.toLowerCase().replaceAll("_", " ");
