/** The screen shown after a game, with the secret code, the rating change, the review and what to play next. */

import { shareResult } from "../actions/ending.js";
import { chooseLevel, play, playDaily, playInGroup, playWith, rematch } from "../actions/games.js";
import { showRoom } from "../actions/room.js";
import { levelName, symbolNames, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { reducedMotion } from "../ui/effects.js";
import { headline } from "../wording.js";
import { button, card, emoji, menuItem, screenTitle } from "./controls.js";
import { dailyCard } from "./daily.js";
import { duelCard } from "./duel.js";
import { finalHistory } from "./history.js";
import { standings } from "./players.js";
import { reviewSection } from "./review.js";
import { statsView } from "./stats.js";

/** @import { Ending, Game } from "../types.js" */

const CONFETTI_PIECES = 28;

/**
 * @param {Game} game
 * @param {Ending} result
 */
export function ending(game, result) {
  return [
    h(
      "div.scroll",
      {},
      hero(game, result),
      duelCard(game, result),
      standings(game),
      result.daily && dailyCard(result.daily),
      game.kind === "solo" && result.won && nextLevel(game),
      result.can_review && reviewSection(game),
      game.guesses.length + game.feed.length > 0 && card(t("guesses"), finalHistory(game)),
      // Group games do not count in the stats.
      game.kind !== "group" && card(t("stats"), statsView(result.won ? game.guesses.length : null)),
      moreGames(game),
    ),
    actions(game, result),
    state.celebrating && !reducedMotion.matches && confetti(result.secret),
  ];
}

/**
 * @param {Game} game
 * @param {Ending} result
 */
function hero(game, result) {
  const { emoji: symbol, title } = headline(game, result);
  const { secret, rating, daily } = result;
  const change = rating?.change ?? 0;
  return h(
    "div.hero",
    { class: result.won && "won" },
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
      rating &&
        h(
          "span.chip",
          {},
          `${t("rating")} `,
          h("b", {}, `${rating.value} `),
          change !== 0 &&
            h(change > 0 ? "b.up" : "b.down", {}, `${change > 0 ? "+" : "−"}${Math.abs(change)}`),
        ),
      daily &&
        daily.streak > 0 &&
        h("span.chip", {}, emoji("🔥"), h("b", {}, t("streak-days", { n: daily.streak }))),
    ),
  );
}

/** @param {Game} game */
function nextLevel(game) {
  const levels = state.session?.levels ?? [];
  const next = levels[levels.findIndex(({ name }) => name === game.level) + 1];
  return (
    next &&
    menuItem({
      symbol: "🪜",
      title: t("next-level", { level: levelName(next.name) }),
      detail: t("level-size", { places: next.places, keys: next.keys }),
      onclick: () => playWith({ level: next.name, mode: game.mode }),
    })
  );
}

/** @param {Game} game */
function moreGames(game) {
  return h(
    "div.menu",
    {},
    game.kind !== "daily" &&
      state.session?.daily.state !== "finished" &&
      menuItem({ symbol: "📅", title: t("daily"), detail: t("daily-new"), onclick: playDaily }),
    game.ending?.can_rematch &&
      game.ending.can_share &&
      menuItem({ symbol: "🪜", title: t("change-level"), onclick: chooseLevel }),
    menuItem({ symbol: "👥", title: t("friends"), detail: t("friends-about"), onclick: showRoom }),
  );
}

/**
 * @param {Game} game
 * @param {Ending} result
 */
function actions(game, result) {
  const again = () => {
    if (game.kind === "group") playInGroup();
    else if (game.kind === "solo" && !state.session?.game) playWith({ level: game.level, mode: game.mode });
    else play();
  };
  const challenge = game.kind === "solo" && !game.rival;
  const share = () => shareResult(game);
  const buttons = [
    result.can_rematch && { label: t("rematch"), onclick: () => rematch(game.id, game.rival?.name ?? "") },
    game.kind === "daily" && result.can_share && { label: t("share"), onclick: share },
    { label: game.kind === "daily" ? t("play-more") : t("play-again"), onclick: again },
    game.kind !== "daily" &&
      result.can_share && { label: challenge ? t("challenge") : t("share"), onclick: share },
    !(result.can_rematch && result.can_share) && { label: t("change-level"), onclick: chooseLevel },
  ].filter((each) => each !== false);
  return h(
    "div.actions",
    {},
    buttons.map(({ label, onclick }, index) => button(index ? "secondary" : "primary", label, onclick)),
  );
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
