// Formatting of names, avatars, times, file sizes and emojis.

import { h } from "./dom.js";

const TONE_COUNT = 8;
const segmenter = new Intl.Segmenter("en", { granularity: "grapheme" });
const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });
const EMOJI = /^\p{Extended_Pictographic}/u;
const MAX_BIG_EMOJIS = 8;
const MAX_HUGE_EMOJIS = 3;

/** Split a text into grapheme clusters. */
export function clusters(text) {
  return [...segmenter.segment(text)].map((each) => each.segment);
}

/** Return the size class of an emoji-only text, "huge" or "big", or "" for any other text. */
export function emojiSize(text) {
  if (text.length > 120 || !text.trim()) return "";
  const graphemes = clusters(text).filter((each) => each.trim());
  if (graphemes.length > MAX_BIG_EMOJIS || !graphemes.every((each) => EMOJI.test(each))) return "";
  return graphemes.length <= MAX_HUGE_EMOJIS ? "huge" : "big";
}

/** Return the colour index, 0 to 7, for a user or chat id. */
export function tone(id) {
  return Math.abs(Number(id)) % TONE_COUNT;
}

/** Return one or two initials for an avatar. */
export function initials(name) {
  const words = name.trim().split(/\s+/u).filter(Boolean);
  const first = words.slice(0, 2).map((word) => clusters(word)[0] ?? "");
  return first.join("").toUpperCase() || "?";
}

/** Build an avatar with initials, or with the logo for the bot. */
export function avatar(id, name, { bot = false, size = "" } = {}) {
  const classes = `avatar ${size}`.trim();
  if (bot)
    return h(
      "span",
      { class: `${classes} bot`, "aria-hidden": "true" },
      h("img", { src: "static/icon.svg", alt: "" }),
    );
  return h("span", { class: classes, "aria-hidden": "true", data: { tone: tone(id) } }, initials(name));
}

/** Format Unix seconds as a local time, like "14:05". */
export function time(seconds) {
  return clock.format(new Date(seconds * 1000));
}

/** Return a number that identifies the local calendar day. */
export function day(seconds) {
  const date = new Date(seconds * 1000);
  return date.getFullYear() * 10_000 + date.getMonth() * 100 + date.getDate();
}

/** Return "Today", "Yesterday" or the date. */
export function dayName(seconds, now = Date.now() / 1000) {
  if (day(seconds) === day(now)) return "Today";
  const yesterday = new Date(now * 1000);
  yesterday.setDate(yesterday.getDate() - 1);
  if (day(seconds) === day(yesterday.getTime() / 1000)) return "Yesterday";
  const date = new Date(seconds * 1000);
  const year = date.getFullYear() === new Date(now * 1000).getFullYear() ? undefined : "numeric";
  return new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long", year }).format(date);
}

/** Format a file size, like "1.2 kB". */
export function bytes(count) {
  if (count < 1000) return `${count} bytes`;
  return count < 1_000_000 ? `${(count / 1000).toFixed(1)} kB` : `${(count / 1_000_000).toFixed(1)} MB`;
}
