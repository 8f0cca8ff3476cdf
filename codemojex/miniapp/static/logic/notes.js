/** The player's private notes. An emoji is never both crossed out and locked. */

/** @import { Game, Notes } from "../types.js" */

/**
 * Return notes with one `locked` entry for each spot, and only this game's emojis.
 * @param {Notes} notes
 * @param {Pick<Game, "keys" | "places">} game
 * @returns {Notes}
 */
export function fitNotes(notes, { keys, places }) {
  const locked = Array.from({ length: places }, (_, index) => {
    const symbol = notes.locked[index];
    return symbol && keys.includes(symbol) && notes.locked.indexOf(symbol) === index ? symbol : null;
  });
  return {
    locked,
    crossed_out: keys.filter((key) => notes.crossed_out.includes(key) && !locked.includes(key)),
  };
}

/**
 * @param {Notes} notes
 * @param {string} symbol
 * @returns {Notes}
 */
export function toggleCrossedOut(notes, symbol) {
  const others = notes.crossed_out.filter((each) => each !== symbol);
  return {
    crossed_out: notes.crossed_out.includes(symbol) ? others : [...others, symbol],
    locked: notes.locked.map((each) => (each === symbol ? null : each)),
  };
}

/**
 * @param {Notes} notes
 * @param {number} index
 * @param {string} symbol The emoji that is in that spot.
 * @returns {Notes}
 */
export function toggleLock(notes, index, symbol) {
  return {
    crossed_out: notes.crossed_out.filter((each) => each !== symbol),
    locked: notes.locked.map((each, at) => (at !== index ? each : each ? null : symbol)),
  };
}

/**
 * Return notes in which each hinted emoji is locked in its spot, replacing any note that contradicts the hint.
 * @param {Notes} notes
 * @param {Pick<Game, "hints" | "hint_positions">} game
 * @param {number} firstIndex Earlier hints are ignored.
 * @returns {Notes}
 */
export function withHints(notes, { hints, hint_positions: positions }, firstIndex) {
  let { locked, crossed_out: crossedOut } = notes;
  for (const [index, symbol] of hints.entries()) {
    const spot = positions[index];
    if (!spot || index < firstIndex) continue;
    locked = locked.map((each, at) => (at === spot - 1 ? symbol : each === symbol ? null : each));
    crossedOut = crossedOut.filter((each) => each !== symbol);
  }
  return { locked, crossed_out: crossedOut };
}

/**
 * Return the emojis whose note differs between two versions.
 * @param {Notes} before
 * @param {Notes} after
 */
export function changedSymbols(before, after) {
  /** @type {(notes: Notes, symbol: string) => string} */
  const noteOn = (notes, symbol) => `${notes.crossed_out.includes(symbol)} ${notes.locked.indexOf(symbol)}`;
  const symbols = [before, after].flatMap((notes) => [...notes.crossed_out, ...notes.locked]);
  return [...new Set(symbols)]
    .filter((each) => each !== null)
    .filter((each) => noteOn(before, each) !== noteOn(after, each));
}

/**
 * Return the notes of `edited` about `symbols`, and those of `notes` about the other emojis, as the server merges them.
 * @param {Notes} notes
 * @param {Notes} edited
 * @param {(string | null)[]} symbols
 * @returns {Notes}
 */
export function mergeNotes(notes, edited, symbols) {
  return {
    crossed_out: [
      ...notes.crossed_out.filter((each) => !symbols.includes(each)),
      ...edited.crossed_out.filter((each) => symbols.includes(each)),
    ],
    locked: notes.locked.map((old, index) => {
      const symbol = edited.locked[index] ?? null;
      return symbols.includes(symbol) ? symbol : symbols.includes(old) ? null : old;
    }),
  };
}
