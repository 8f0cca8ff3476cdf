/** Sentences about games and guesses, shared by the views and the screen reader announcements. */

import { isolate, levelName, symbolNames, t } from "./i18n.js";

/** @import { Ending, Game, Guess, Score } from "./types.js" */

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
 * @param {Game} game
 * @param {Ending} ending
 * @returns {{ emoji: string, title: string }}
 */
export function headline(game, ending) {
  if (ending.won) {
    const winning = game.guesses.find(({ symbols }) => symbols.join() === ending.secret.join());
    return { emoji: "🏆", title: t("ended-won", { n: winning?.number ?? game.guesses.length }) };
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
