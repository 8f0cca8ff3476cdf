/** The contents of the sheets that list games, levels and other commands. */

import { chooseLevel, play, playDaily, playInGroup, playWith, resume } from "../actions/games.js";
import { showSheet } from "../actions/navigation.js";
import { rivalNews, showRivals } from "../actions/rivals.js";
import { showRoom } from "../actions/room.js";
import { isolate, levelName, modeDescription, modeName, t } from "../i18n.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { menuItem, segmented } from "./controls.js";
import { rivalHeadline } from "./rivals.js";

/** @import { Session } from "../types.js" */

const LEVEL_SYMBOLS = ["🌱", "🙂", "🤔", "🔥", "🧠"];

/** @param {Session} session */
export function gamesMenu({ daily, group, game: latest, rivals }) {
  const { room } = state;
  const news = rivalNews();
  const kind = state.screen === "room" ? "room" : state.game?.kind;
  const dailyStates = { new: t("daily-new"), playing: t("daily-playing"), finished: t("daily-finished") };
  return h(
    "div.menu",
    {},
    group &&
      menuItem({
        symbol: "💬",
        title: t("group"),
        detail: isolate(group.title),
        current: kind === "group",
        onclick: () => (latest ? resume(latest.id) : playInGroup()),
      }),
    menuItem({
      symbol: "🎯",
      title: t("solo"),
      detail: room ? t("solo-in-room") : t("solo-about"),
      current: kind === "solo" || kind === "challenge",
      onclick: room ? () => showSheet("leave") : play,
    }),
    menuItem({
      symbol: "📅",
      title: t("daily"),
      detail: dailyStates[daily.state],
      current: kind === "daily",
      fresh: daily.state === "new",
      onclick: playDaily,
    }),
    menuItem({
      symbol: "👥",
      title: t("friends"),
      detail: room ? t("room-summary", { code: room.code, n: room.members.length }) : t("friends-about"),
      current: kind === "room",
      onclick: showRoom,
    }),
    rivals.length > 0 &&
      menuItem({
        symbol: "⚔️",
        title: t("rivals"),
        detail: news ? rivalHeadline(news) : t("rivals-about"),
        onclick: showRivals,
      }),
    menuItem({ symbol: "🪜", title: t("change-level"), onclick: chooseLevel }),
  );
}

/** @param {Session} session */
export function levelsMenu({ levels, modes }) {
  const { level, mode } = state.options;
  const choices = modes.map((value) => ({ value, label: modeName(value) }));
  return [
    segmented(t("mode"), choices, mode, (chosen) => update({ options: { level, mode: chosen } })),
    h("p.muted.small.centered", {}, mode && modeDescription(mode)),
    h(
      "div.menu",
      {},
      levels.map(({ name, places, keys }, index) =>
        menuItem({
          symbol: LEVEL_SYMBOLS[index] ?? "🧠",
          title: levelName(name),
          detail: t("level-size", { places, keys }),
          current: name === level,
          onclick: () => playWith({ level: name, mode }),
        }),
      ),
    ),
  ];
}

export function mainMenu() {
  const game = state.screen === "board" || state.screen === "ending" ? state.game : null;
  const canGiveUp = game && !game.ending && game.kind !== "daily" && !game.vote?.voted;
  return [
    h(
      "div.menu",
      {},
      menuItem({ symbol: "📖", title: t("help"), onclick: () => showSheet("help") }),
      menuItem({ symbol: "📊", title: t("stats"), onclick: () => showSheet("stats") }),
      menuItem({ symbol: "🎲", title: t("games"), onclick: () => showSheet("games") }),
      menuItem({ symbol: "🪜", title: t("change-level"), onclick: chooseLevel }),
      canGiveUp && menuItem({ symbol: "🏳️", title: t("give-up"), onclick: () => showSheet("give-up") }),
      game?.kind === "room" &&
        state.room &&
        menuItem({ symbol: "🚪", title: t("room-leave"), onclick: () => showSheet("leave") }),
    ),
    game && h("h3", {}, t("fingerprint")),
    game && h("code.fingerprint", {}, game.fingerprint.slice(0, 16)),
    game && h("p.muted.small", {}, t("fingerprint-about")),
  ];
}
