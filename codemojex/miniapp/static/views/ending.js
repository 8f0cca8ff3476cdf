/** The screen shown after a game, with the secret code, friends' results, the review and what to play next. */

import { shareResult } from "../actions/ending.js";
import { chooseLevel, play, playDaily, playInGroup, playWith, rematch } from "../actions/games.js";
import { showRoom, startRace } from "../actions/room.js";
import { levelName, symbolNames, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { reducedMotion } from "../ui/effects.js";
import { headline, isVictory, winningGuessNumber } from "../wording.js";
import { button, card, emoji, menuItem, screenTitle } from "./controls.js";
import { dailyCard } from "./daily.js";
import { duelCard } from "./duel.js";
import { endingOffers, friendsCards } from "./friends.js";
import { finalHistory } from "./history.js";
import { standings } from "./players.js";
import { reviewSection } from "./review.js";
import { endingStats } from "./stats.js";

/** @import { Ending, Game } from "../types.js" */

const CONFETTI_PIECES = 28;
const MAX_BUTTONS = 3;

/**
 * @param {Game} game
 * @param {Ending} result
 */
export function ending(game, result) {
  const steps = nextSteps(game, result);
  return [
    h(
      "div.scroll",
      {},
      hero(game, result),
      duelCard(game, result),
      standings(game),
      h("div.stack", {}, endingOffers(game), game.kind === "daily" && friendsCards(game)),
      result.daily && dailyCard(result.daily),
      result.can_review && reviewSection(game),
      game.guesses.length + game.feed.length > 0 && card(t("guesses"), finalHistory(game)),
      // Group games do not count in the stats.
      game.kind !== "group" && card(t("stats"), endingStats(result.won ? game.guesses.length : null)),
      moreGames(game, steps.length > MAX_BUTTONS),
    ),
    h(
      "div.actions",
      {},
      steps
        .slice(0, MAX_BUTTONS)
        .map(({ label, onclick }, index) => button(index ? "secondary" : "primary", label, onclick)),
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
      streak > 0 && h("span.chip", {}, emoji("🔥"), h("b", {}, t("streak-days", { n: streak }))),
    ),
  );
}

/**
 * Show the player's guesses beside par. A result over par looks neutral, because it is still a win.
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
 * @param {Game} game
 * @param {boolean} offerLevels
 */
function moreGames(game, offerLevels) {
  return h(
    "div.menu",
    {},
    game.kind !== "daily" &&
      state.session?.daily.state !== "finished" &&
      menuItem({ symbol: "📅", title: t("daily"), detail: t("daily-new"), onclick: playDaily }),
    offerLevels && menuItem({ symbol: "🪜", title: t("change-level"), onclick: chooseLevel }),
    menuItem({ symbol: "🏁", title: t("race"), detail: t("race-about"), onclick: showRoom }),
  );
}

/**
 * Return what the player can do next, most important first.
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
  const challenge = game.kind === "solo" && !game.rival;
  const share = () => shareResult(game);
  const level = result.next_level;
  return [
    result.can_rematch && { label: t("rematch"), onclick: () => rematch(game.id, game.rival?.name ?? "") },
    level !== null &&
      !result.can_rematch &&
      game.kind !== "daily" && {
        label: t("next-level", { level: levelName(level) }),
        onclick: () => playWith({ level, mode, theme }),
      },
    game.kind === "daily" && result.can_share && { label: t("share"), onclick: share },
    { label: game.kind === "daily" ? t("play-more") : t("play-again"), onclick: again },
    game.kind !== "daily" &&
      result.can_share && { label: challenge ? t("challenge") : t("share"), onclick: share },
    { label: t("change-level"), onclick: chooseLevel },
  ].filter((each) => each !== false);
}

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
