/** The other players: a live strip above the board, and the standings after the game. */

import { isolate, t } from "../i18n.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { describeScore } from "../wording.js";
import { card, emoji, spoken } from "./controls.js";
import { score } from "./score.js";

/** @import { Game, Player } from "../types.js" */

/** @param {Game} game */
export function playerStrip(game) {
  if (game.rival) return h("p.rival", {}, emoji("⚔️"), h("span", {}, rivalLine(game.rival)));
  if (game.day) return dailyLine(game.day);
  if (game.kind !== "room" && game.kind !== "group") return null;
  const others = game.players.filter(({ you }) => !you);
  if (game.kind === "group" && others.length === 0) return null;
  const toggle = () => update({ onlyMine: !state.onlyMine });
  return h(
    "div.strip",
    {},
    h(
      "ul.players",
      { "aria-label": t("players"), tabindex: 0 },
      others.map((player) => playerView(player, game)),
      others.length === 0 && h("li.nobody", {}, t("players-none")),
    ),
    game.kind === "group" &&
      h("button.filter", { "aria-pressed": state.onlyMine, onclick: toggle }, t("only-mine")),
  );
}

/** @param {Game} game */
export function standings(game) {
  if (game.players.length < 2 || game.kind === "daily") return null;
  return card(
    t("players"),
    h(
      "ol.standings",
      {},
      game.players.map((player) => playerView(player, game)),
    ),
  );
}

/**
 * Show the streak that a day's puzzle extends, and the best result among friends.
 * @param {string} day
 */
function dailyLine(day) {
  const { friends, session } = state;
  const n = session?.daily.day === day && session.daily.streak;
  const results = friends && friends !== "failed" && friends.day === day ? friends.results : [];
  const best = results.find(({ you, progress }) => !you && progress === "cracked");
  const toBeat = best && rivalLine({ ...best, name: best.name ?? "", cracked: true });
  const text = [n && t("streak-so-far", { n }), toBeat].filter(Boolean).join(" · ");
  return text && h("p.rival.standing", {}, emoji(n ? "🔥" : "⚔️"), h("span", {}, text));
}

/** @param {NonNullable<Game["rival"]>} rival */
function rivalLine({ name, cracked, guesses, hints }) {
  const values = { name: isolate(name), n: guesses ?? 0 };
  if (cracked === null) return t("rival-next", values);
  if (!cracked) return t("rival-missed", values);
  return hints
    ? `${t("rival-cracked", values)} ${t("duel-hints", { n: hints })}`
    : t("rival-cracked", values);
}

/**
 * @param {Player} player
 * @param {Game} game
 */
function playerView(player, game) {
  const hasResult = player.exact !== null || player.points !== null;
  return h(
    "li.player",
    { class: player.you && "you" },
    game.ending && h("span.number", {}, player.rank),
    h(
      "span.item-text",
      {},
      h("b", {}, player.you ? t("you") : isolate(player.name)),
      h("small", {}, t("guess-count", { n: player.guesses })),
    ),
    hasResult && score(player, game),
    hasResult && spoken(t("best-result", { result: describeScore(player, game) })),
  );
}
