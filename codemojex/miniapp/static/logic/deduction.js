/** Compare a draft with the results on the board, by the rules of `codemojex.game.consistency`. */

/** @import { Game, Score } from "../types.js" */

const CONTRADICTIONS_BEFORE_OFFER = 3;

/**
 * Return the result that a guess would have had if `code` were the code. Fields that it hides stay null.
 * @param {string[]} code
 * @param {Score & { symbols: string[] }} guess
 * @returns {Score}
 */
export function rescore(code, guess) {
  const offsets = guess.symbols.flatMap((each, index) =>
    code.includes(each) ? code.indexOf(each) - index : [],
  );
  const exact = offsets.filter((offset) => offset === 0).length;
  const points = offsets.reduce((sum, offset) => sum + 100 - 20 * Math.abs(offset), 0);
  return {
    exact: guess.exact === null ? null : exact,
    misplaced: guess.misplaced === null ? null : offsets.length - exact,
    points: guess.points === null ? null : points,
  };
}

/**
 * Return the latest guess whose result would have been different if `code` were the code.
 * @template {Score & { symbols: string[] }} T
 * @param {string[]} code
 * @param {T[]} guesses
 */
export function findContradiction(code, guesses) {
  return [...guesses].reverse().find((guess) => {
    const { exact, misplaced, points } = rescore(code, guess);
    return exact !== guess.exact || misplaced !== guess.misplaced || points !== guess.points;
  });
}

/**
 * Return whether the player needs a first hint. Unlike `offers_hint`, this stays true after their next guess.
 * @param {Game} game
 */
export function isStuck({ guesses, hints, playing }) {
  const wasted = guesses.filter(({ symbols }, index) => findContradiction(symbols, guesses.slice(0, index)));
  return playing && hints.length === 0 && wasted.length >= CONTRADICTIONS_BEFORE_OFFER;
}

/**
 * Return a hinted emoji that the draft lacks, or holds in another spot than the hint revealed.
 * @param {string[]} draft
 * @param {Pick<Game, "hints" | "hint_positions">} game
 */
export function findBrokenHint(draft, { hints, hint_positions: positions }) {
  return hints.find((symbol, index) => {
    const spot = positions[index];
    return spot ? draft[spot - 1] !== symbol : !draft.includes(symbol);
  });
}
