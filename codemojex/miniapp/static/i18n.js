/** Messages in the player's language. They come from `locales/<language>/miniapp.ftl`, without the `app-` prefix. */

/** @import { Strings } from "./types.js" */

/** @type {Strings} */
let strings = {
  language: "en",
  messages: {},
  symbols: {},
  levels: {},
  modes: {},
  themes: {},
  mode_descriptions: {},
};

/** @param {Strings} loaded If they come from a later version that lacks a message, the current one stays. */
export function setStrings(loaded) {
  strings = { ...loaded, messages: { ...strings.messages, ...loaded.messages } };
}

/**
 * Format a message. `values.n` selects its plural form.
 * @param {string} key
 * @param {Record<string, string | number>} [values]
 */
export function t(key, values = {}) {
  const message = strings.messages[key] ?? key;
  const n = Number(values.n);
  const template =
    typeof message === "string"
      ? message
      : (message[n] ?? message[new Intl.PluralRules(strings.language).select(n)] ?? message.other ?? key);
  return template.replace(/\{(\w+)\}/g, (_, name) => String(values[name] ?? ""));
}

/** @param {string} symbol */
export const symbolName = (symbol) => strings.symbols[symbol] ?? symbol;

/** @param {string[]} symbols */
export const symbolNames = (symbols) => symbols.map(symbolName).join(", ");

/** @param {string} level */
export const levelName = (level) => strings.levels[level] ?? level;

/** @param {string} mode */
export const modeName = (mode) => strings.modes[mode] ?? mode;

/** @param {string} mode */
export const modeDescription = (mode) => strings.mode_descriptions[mode];

/** @param {string} theme */
export const themeName = (theme) => strings.themes[theme] ?? theme;

/** @param {number} value */
export const formatNumber = (value) => value.toLocaleString(strings.language);

/**
 * @param {string | number} day An ISO 8601 date, or its midnight in UTC as a timestamp.
 * @param {Intl.DateTimeFormatOptions} parts
 */
export function formatDay(day, parts = { day: "numeric", month: "long" }) {
  return new Date(day).toLocaleDateString(strings.language, { ...parts, timeZone: "UTC" });
}

/** @param {string} time HH:MM. */
export function formatTime(time) {
  return new Date(`2000-01-01T${time}Z`).toLocaleTimeString(strings.language, {
    timeStyle: "short",
    timeZone: "UTC",
  });
}

/**
 * Format a duration as 4:05 or 3:04:05.
 * @param {number} ms
 */
export function formatDuration(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const parts = hours ? [hours, minutes, seconds % 60] : [minutes, seconds % 60];
  return parts.map((part, index) => String(part).padStart(index ? 2 : 1, "0")).join(":");
}

/**
 * Prepare a player's name for use in a sentence, so that it cannot change the direction of the text around it.
 * @param {string} name
 */
export function isolate(name) {
  const clean = name.replace(/\p{Bidi_Control}/gu, "");
  return /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/.test(clean) ? `\u2068${clean}\u2069` : clean;
}
