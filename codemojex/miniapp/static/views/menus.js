/** The contents of the sheets that list games, levels and other commands. */

import { playInChat } from "../actions/chat.js";
import { rivalNews, showRivals } from "../actions/friends.js";
import { chooseLevel, play, playDaily, playInGroup, playWith, resume } from "../actions/games.js";
import { showSheet } from "../actions/navigation.js";
import { showRoom } from "../actions/room.js";
import { isolate, levelName, modeDescription, modeName, t, themeName } from "../i18n.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { icon } from "../ui/icons.js";
import { guarded } from "../ui/new-controls.js";
import { button, menuItem, segmented } from "./controls.js";
import { rivalHeadline } from "./duel.js";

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
      guarded(
        menuItem({
          symbol: "💬",
          title: t("group"),
          detail: isolate(group.title),
          current: kind === "group",
          onclick: () => (latest ? resume(latest.id) : playInGroup()),
        }),
      ),
    guarded(
      menuItem({
        symbol: "📅",
        title: t("daily"),
        detail: dailyStates[daily.state],
        current: kind === "daily",
        fresh: daily.state === "new",
        onclick: playDaily,
      }),
    ),
    guarded(
      menuItem({
        symbol: "🎯",
        title: t("solo"),
        detail: t("solo-about"),
        current: kind === "solo" || kind === "challenge",
        onclick: play,
      }),
    ),
    menuItem({ symbol: "🪜", title: t("change-level"), onclick: chooseLevel }),
    menuItem({
      symbol: "🏁",
      title: t("race"),
      detail: room ? t("room-summary", { code: room.code, n: room.members.length }) : t("race-about"),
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
  );
}

/** @param {Session} session */
export function levelsMenu({ levels, modes, themes }) {
  const { options } = state;
  const themeChoices = themes.map(({ name, symbols }) => ({
    value: name,
    label: `${symbols[0]} ${themeName(name)}`,
  }));
  const modeChoices = modes.map((value) => ({ value, label: modeName(value) }));
  return [
    h(
      "div.menu",
      {},
      levels.map(({ name, places, keys }, index) =>
        guarded(
          menuItem({
            symbol: LEVEL_SYMBOLS[index] ?? "🧠",
            title: levelName(name),
            detail: t("level-size", { places, keys }),
            current: name === options.level,
            onclick: () => playWith({ ...options, level: name }),
          }),
        ),
      ),
    ),
    h(
      "details.more",
      {},
      h(
        "summary",
        {},
        t("more"),
        h("small.muted", {}, `${themeName(options.theme ?? "")} · ${modeName(options.mode ?? "")}`),
        icon("down"),
      ),
      h("h3", {}, t("theme")),
      h(
        "div.themes",
        {},
        segmented(t("theme"), themeChoices, options.theme, (theme) =>
          update({ options: { ...options, theme } }),
        ),
      ),
      h("h3", {}, t("mode")),
      segmented(t("mode"), modeChoices, options.mode, (mode) => update({ options: { ...options, mode } })),
      h("p.muted.small.centered", {}, options.mode && modeDescription(options.mode)),
      guarded(button("primary", t("play"), () => playWith(options))),
    ),
  ];
}

/** @param {Session} session */
export function mainMenu({ registered_at: registeredAt }) {
  const game = state.screen === "board" || state.screen === "ending" ? state.game : null;
  const canGiveUp = game && !game.ending && game.kind !== "daily" && !game.vote?.voted;
  const [chatLabel, goToChat] = playInChat();
  return h(
    "div.menu",
    {},
    // Friends and settings need a stored player, and a visitor in a group's lobby is not one yet.
    registeredAt && menuItem({ symbol: "👥", title: t("friends"), onclick: () => showSheet("friends") }),
    menuItem({ symbol: "📖", title: t("help"), onclick: () => showSheet("help") }),
    registeredAt && menuItem({ symbol: "⚙️", title: t("settings"), onclick: () => showSheet("settings") }),
    menuItem({ symbol: "💬", title: chatLabel, onclick: goToChat }),
    canGiveUp && menuItem({ symbol: "🏳️", title: t("give-up"), onclick: () => showSheet("give-up") }),
    game?.kind === "room" &&
      state.room &&
      menuItem({ symbol: "🚪", title: t("room-leave"), onclick: () => showSheet("leave") }),
  );
}
