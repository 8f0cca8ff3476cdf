/** Sentences about games and guesses, shared by the views and the screen reader announcements. */

import { isolate, levelName, symbolName, symbolNames, t } from "./i18n.js";

/** @import { Duel, Ending, FriendResult, Game, Guess, Room, Score } from "./types.js" */

/** @param {Game} game */
export function gameTitle(game) {
  const level = levelName(game.level);
  switch (game.kind) {
    case "daily":
      return t("daily");
    case "challenge":
      return t("title-challenge");
    case "room":
      return t("title-room", { level });
    case "group":
      return t("title-group", { level });
    default:
      return game.rival ? t("rematch") : t("title-solo", { level });
  }
}

/**
 * @param {Score & { pending?: boolean, late?: boolean }} score
 * @param {Game} game
 */
export function describeScore({ exact, misplaced, points, pending, late }, game) {
  if (pending) return t("result-pending");
  if (late) return t("result-late");
  if (exact !== null && misplaced !== null) return t("result-marks", { exact, misplaced });
  if (exact !== null) return t("result-exact", { exact });
  if (points !== null) return t("result-points", { points, most: maxPoints(game) });
  return t("result-hidden");
}

/**
 * @param {Guess} guess
 * @param {Game} game
 */
export function describeGuess(guess, game) {
  return t("guess", {
    number: guess.number,
    names: symbolNames(guess.symbols),
    result: describeScore(guess, game),
  });
}

/**
 * Explain how to read results in a mode that does not show both the exact and the misplaced count.
 * @param {Game["reveals"]} reveals
 */
export function explainResults(reveals) {
  if (reveals.includes("exact")) return t("help-exact-only");
  return reveals.includes("points") ? t("help-points") : t("help-blind");
}

/** @param {Game} game */
export const maxPoints = (game) => game.places * 100;

/**
 * Return the 1-based spot that a hint revealed for an emoji. A hint from before version 0.3.0 has no spot.
 * @param {Game} game
 * @param {string} symbol
 */
export const hintedSpot = (game, symbol) => game.hint_positions[game.hints.lastIndexOf(symbol)] ?? null;

/**
 * @param {Game} game
 * @param {string} symbol
 */
export function describeHint(game, symbol) {
  const [name, spot] = [symbolName(symbol), hintedSpot(game, symbol)];
  return spot ? t("hint-spot", { symbol, name, spot }) : t("hint-given", { symbol, name });
}

/** @param {Game} game A game that the player has won. */
export function winningGuessNumber({ guesses, ending }) {
  return guesses.find(({ symbols }) => symbols.join() === ending?.secret.join())?.number ?? guesses.length;
}

/** @param {Pick<Duel, "mine" | "theirs">} duel */
function duelOutcome({ mine, theirs }) {
  /** @param {Duel["mine"]} side */
  const cost = ({ cracked, guesses, hints }) => (cracked ? guesses + hints : Number.POSITIVE_INFINITY);
  if (cost(mine) === cost(theirs)) return "tied";
  return cost(mine) < cost(theirs) ? "won" : "lost";
}

/**
 * @param {string} name The rival's name.
 * @param {Pick<Duel, "mine" | "theirs">} duel
 */
export function duelVerdict(name, duel) {
  const values = { name: isolate(name) };
  return { won: t("duel-won", values), tied: t("duel-tied", values), lost: t("duel-lost", values) }[
    duelOutcome(duel)
  ];
}

/**
 * Say who won the daily, if the results are those of the player and one friend, and both have finished.
 * @param {FriendResult[]} results
 */
export function headToHead(results) {
  const [mine, theirs] = [true, false].map((you) => {
    const result = results.find((each) => each.you === you && ["cracked", "missed"].includes(each.progress));
    return result && { ...result, cracked: result.progress === "cracked", guesses: result.guesses ?? 0 };
  });
  return results.length === 2 && mine && theirs ? duelVerdict(theirs.name ?? "", { mine, theirs }) : null;
}

/**
 * Return whether the player cracked the code, and no rival did better.
 * @param {Ending} ending
 */
export const isVictory = ({ won, duel }) => won && !(duel && duelOutcome(duel) === "lost");

/**
 * @param {Game} game
 * @param {Ending} ending
 * @returns {{ emoji: string, title: string }}
 */
export function headline(game, ending) {
  if (ending.won) {
    return { emoji: isVictory(ending) ? "🏆" : "✅", title: t("ended-won", { n: winningGuessNumber(game) }) };
  }
  if (ending.winner !== null && game.kind !== "daily") {
    return { emoji: "🏁", title: t("ended-winner", { name: isolate(ending.winner) }) };
  }
  switch (ending.reason) {
    case "gave_up":
      return { emoji: "🏳️", title: t("ended-gave-up") };
    case "clock":
      return { emoji: "⏰", title: t("ended-clock") };
    case "out_of_guesses":
      return { emoji: "🏁", title: t("ended-out-of-guesses") };
    case "day_over":
      return { emoji: "🌙", title: t("ended-day-over") };
    default:
      return { emoji: "🏁", title: t("ended-other") };
  }
}

/** @param {NonNullable<Room["last_race"]>} race */
export function raceResult({ winner, won }) {
  if (won) return t("race-won");
  return winner === null ? t("finished") : t("ended-winner", { name: isolate(winner) });
}
