/** The screen shown after a game, with the secret code, friends' results, the review and what to play next. */

import { shareResult } from "../actions/ending.js";
import { compareWith } from "../actions/friends.js";
import { play, playAnother, playDaily, playInGroup, playWith, rematch } from "../actions/games.js";
import { startRace } from "../actions/room.js";
import { isolate, levelName, symbolNames, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { reducedMotion } from "../ui/effects.js";
import { guarded } from "../ui/new-controls.js";
import { headline, isVictory, winningGuessNumber } from "../wording.js";
import { button, card, emoji, screenTitle } from "./controls.js";
import { contestCard, dailyCard } from "./daily.js";
import { duelCard } from "./duel.js";
import { endingOffers, friendsCards } from "./friends.js";
import { finalHistory } from "./history.js";
import { standings } from "./players.js";
import { reviewSection } from "./review.js";
import { DAY_MS, endingStats } from "./stats.js";

/** @import { Ending, Game } from "../types.js" */
/** @typedef {{ label: string, onclick: () => unknown }} Step */

const CONFETTI_PIECES = 28;

/**
 * @param {Game} game
 * @param {Ending} result
 */
export function ending(game, result) {
  const daily = result.daily && dailyCard(result.daily);
  // Until the player has a streak or a friend, the reminder matters more than the invitation to share.
  const hasFriends = state.friends !== "failed" && state.friends?.results.length;
  const isNew = (result.daily?.best_streak ?? 0) < 2 && !hasFriends;
  return [
    h(
      "div.scroll",
      {},
      hero(game, result),
      isNew && daily,
      result.daily && contestCard(game),
      duelCard(game, result),
      standings(game),
      h("div.stack", {}, endingOffers(game), game.kind === "daily" && friendsCards(game)),
      !isNew && daily,
      result.can_review && reviewSection(game),
      game.guesses.length + game.feed.length > 0 && card(t("guesses"), finalHistory(game)),
      // Group games do not count in the stats.
      game.kind !== "group" &&
        card(t("stats"), endingStats(game.level, result.won ? game.guesses.length : null)),
    ),
    h(
      "div.actions",
      {},
      compareStep(result) && h("p.consent.muted.small.centered", {}, t("compare-about")),
      nextSteps(game, result).map(({ label, onclick }, index) =>
        guarded(button(index ? "secondary" : "primary", label, onclick)),
      ),
    ),
    state.celebrating && !reducedMotion.matches && confetti(result.secret),
  ];
}

/**
 * @param {Game} game
 * @param {Ending} result
 */
function hero(game, result) {
  const { emoji: symbol, title } = headline(game, result);
  const { secret, par, streak } = result;
  return h(
    "div.hero",
    { class: [isVictory(result) && "won", result.daily && "compact"] },
    emoji(symbol),
    screenTitle(title),
    !result.won && h("p.muted", { "aria-hidden": true }, t("code-was")),
    h(
      "div.secret",
      { role: "img", "aria-label": t("code-is", { names: symbolNames(secret) }) },
      secret.map((each, index) => h("span.tile", { vars: { index } }, emoji(each))),
    ),
    h(
      "p.chips",
      {},
      result.won && par !== null && parChip(game, par),
      streak > 0 && chip("🔥", t("streak-days", { n: streak })),
      result.daily && streak > 0 && streak % 7 === 0 && chip("🎉", t("streak-weeks", { n: streak / 7 })),
      result.daily && followsSavedDay(game) && chip("🧊", t("streak-saved")),
    ),
  );
}

/** @type {(symbol: string, text: string) => import("../ui/dom.js").View} */
const chip = (symbol, text) => h("span.chip", {}, emoji(symbol), h("b", {}, text));

/**
 * Return whether a freeze covered the day before this daily.
 * @param {Game} game
 */
function followsSavedDay({ day }) {
  if (!state.stats || state.stats === "failed") return false;
  const { days, today } = state.stats.calendar;
  const age = (Date.parse(today) - Date.parse(day ?? "")) / DAY_MS;
  return days[days.length - age - 2] === "frozen";
}

/**
 * Show the player's guesses beside the target. A result over it looks neutral, because it is still a win.
 * @param {Game} game
 * @param {number} par
 */
function parChip(game, par) {
  const [n, hints] = [winningGuessNumber(game), game.hints.length];
  const used = [t("guess-count", { n }), hints > 0 && t("duel-hints", { n: hints })].filter(Boolean);
  return h(
    "span.chip",
    { class: n + hints <= par && "within-par" },
    emoji("⛳"),
    h("b", {}, `${used.join(" ")} · ${t("par", { par })}`),
  );
}

/**
 * Return what the player can do next: the main action, and at most two others.
 * @param {Game} game
 * @param {Ending} result
 */
function nextSteps(game, result) {
  const { mode, theme } = game;
  const again = () => {
    if (game.kind === "group") playInGroup();
    else if (game.kind === "room" && state.room) startRace(game.level);
    else if (game.kind === "solo" && !state.session?.game) playWith({ level: game.level, mode, theme });
    else play();
  };
  const isSolo = game.kind === "solo" || game.kind === "challenge";
  const shareLabel = game.kind === "solo" ? t("challenge") : t("share");
  const share = result.can_share && { label: shareLabel, onclick: () => shareResult(game) };
  const daily = state.session?.daily.state !== "finished" && {
    label: t("daily-play-new"),
    onclick: playDaily,
  };
  if (game.kind === "daily") {
    const isEarlier = !result.daily || game.day !== state.session?.daily.day;
    const another = { label: t("play-more"), onclick: playAnother };
    return [compareStep(result), isEarlier && daily, share, another].filter(isStep).slice(0, 3);
  }

  const level = result.next_level ?? result.easier_level;
  const values = { level: levelName(level ?? "") };
  const nextGames = [
    isSolo && daily,
    result.can_rematch && { label: t("rematch"), onclick: () => rematch(game.id, game.rival?.name ?? "") },
    Boolean(level) && {
      label: result.next_level ? t("next-level", values) : t("easier-level", values),
      onclick: () => playWith({ level: level ?? undefined, mode, theme }),
    },
    { label: t("play-again"), onclick: again },
  ].filter(isStep);
  return [...nextGames.slice(0, 2), share].filter(isStep);
}

/**
 * @param {Ending} result
 * @returns {Step | false} The comparison with the sender of the link that opened this daily.
 */
function compareStep({ daily, won }) {
  if (!daily || !state.inviter) return false;
  const { name, token } = state.inviter;
  const values = { name: isolate(name) };
  return {
    label: won ? t("compare-result", values) : t("compare", values),
    onclick: () => compareWith({ token }),
  };
}

/** @type {(step: Step | false) => step is Step} */
const isStep = (step) => step !== false;

/** @param {string[]} symbols */
function confetti(symbols) {
  // Multiples of irrational numbers spread the pieces evenly. Unlike random positions, they are stable across renders.
  const pieces = Array.from({ length: CONFETTI_PIECES }, (_, index) =>
    h(
      "span.emoji",
      { vars: { x: (index * 0.618034) % 1, y: (index * Math.SQRT2) % 1 } },
      symbols[index % symbols.length],
    ),
  );
  return h("div.confetti", { "aria-hidden": true }, pieces);
}
