/** Reconcile game snapshots with each other and with guesses that the server has not shown yet. */

/** @import { Game, Guess } from "../types.js" */

/**
 * A submitted guess that is in no snapshot yet.
 * @typedef {object} Outgoing
 * @property {number} gameId
 * @property {string} key The Idempotency-Key of every attempt to send it.
 * @property {string[]} symbols
 * @property {boolean} accepted Whether the server has acknowledged it.
 */

/**
 * Return the more recent of two snapshots. Responses and stream events can arrive out of order.
 * @param {Game} current
 * @param {Game} incoming Returned if both are equally recent.
 */
export function furthest(current, incoming) {
  const before = progress(current);
  const difference = progress(incoming)
    .map((value, index) => value - (before[index] ?? 0))
    .find((each) => each !== 0);
  return (difference ?? 0) < 0 ? current : incoming;
}

/** @param {Game} game */
function progress(game) {
  return [Number(game.ending !== null), scored(game).length, game.guesses.length, game.hints.length];
}

/** @param {Game} game */
export function scored(game) {
  return game.guesses.filter((guess) => !guess.pending);
}

/**
 * Find a guess by its emojis, which identify it because a player cannot repeat a guess.
 * @template {{ symbols: string[] }} T
 * @param {T[]} guesses
 * @param {string[]} symbols
 */
export function findGuess(guesses, symbols) {
  return guesses.find((guess) => guess.symbols.join() === symbols.join());
}

/**
 * Return the player's guesses, followed by the outgoing ones as pending rows.
 * @param {Game} game
 * @param {Outgoing[]} outbox
 * @returns {Guess[]}
 */
export function ownGuesses(game, outbox) {
  const unscored = { exact: null, misplaced: null, points: null, pending: true, late: false };
  const outgoing = outbox
    .filter(({ gameId, symbols }) => gameId === game.id && !findGuess(game.guesses, symbols))
    .map(({ key, symbols }, index) => ({
      ...unscored,
      id: key,
      symbols,
      number: game.guesses.length + index + 1,
    }));
  return [...game.guesses, ...outgoing];
}
