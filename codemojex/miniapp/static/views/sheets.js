/** The sheet: the page's only modal dialog, which slides up from the bottom. The browser manages its focus. */

import { giveUp, replaceGame, takeHint } from "../actions/games.js";
import { closeSheet } from "../actions/navigation.js";
import { leaveRoom } from "../actions/room.js";
import { symbolName, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { button, iconButton, toastView } from "./controls.js";
import { help } from "./help.js";
import { gamesMenu, levelsMenu, mainMenu } from "./menus.js";
import { rivalsList } from "./rivals.js";
import { statsView } from "./stats.js";

/** @import { Game } from "../types.js" */
/** @import { Child } from "../ui/dom.js" */
/** @typedef {[title: string, body: Child | Child[]]} Content */

export function sheet() {
  const content = contentOf();
  return h(
    "dialog",
    {
      "aria-labelledby": content && "sheet-title",
      /** @param {Event} event */
      onclose: (event) => /** @type {HTMLDialogElement} */ (event.target).open || closeSheet(),
      /** @param {Event} event A click on the backdrop has the dialog as its target. */
      onclick(event) {
        if (event.target === event.currentTarget) closeSheet();
      },
    },
    content &&
      h(
        "div.sheet",
        { key: state.sheet },
        h(
          "div.sheet-top",
          {},
          h("h2", { id: "sheet-title", tabindex: -1 }, content[0]),
          iconButton("close", t("close"), closeSheet),
        ),
        h(
          "div.sheet-body",
          { tabindex: ["help", "stats", "rivals"].includes(state.sheet ?? "") ? 0 : null },
          content[1],
        ),
      ),
    content && toastView(),
    content && h("div.announcer.visually-hidden", { "aria-live": "polite" }),
  );
}

/** @returns {Content | null} */
function contentOf() {
  const { game, session } = state;
  switch (state.sheet) {
    case "games":
      return session && [t("games"), gamesMenu(session)];
    case "levels":
      return session && [t("change-level"), levelsMenu(session)];
    case "menu":
      return [t("menu"), mainMenu()];
    case "help":
      return [t("help"), help()];
    case "stats":
      return [t("stats"), statsView(null)];
    case "rivals":
      return session && [t("rivals"), rivalsList(session.rivals)];
    case "hint":
      return game && [t("hint"), hint(game)];
    case "give-up":
      return (
        game && [
          t("give-up-title"),
          confirm(
            game.kind === "room" || game.kind === "group" ? t("give-up-vote") : t("give-up-text"),
            t("give-up"),
            () => giveUp(game),
          ),
        ]
      );
    case "replace":
      return [t("replace-title"), confirm(t("replace-text"), t("replace-confirm"), replaceGame)];
    case "leave":
      return [t("leave-title"), confirm(t("leave-text"), t("room-leave"), leaveRoom, t("leave-cancel"))];
    default:
      return null;
  }
}

/** @param {Game} game */
function hint(game) {
  return [
    ...game.hints.map((symbol) =>
      h("p", {}, h("b", {}, t("hint-given", { symbol, name: symbolName(symbol) }))),
    ),
    game.hints_left > 0 && h("p", {}, t("hint-about")),
    h("p.muted", {}, t("hints-left", { n: game.hints_left })),
    game.hints_left > 0
      ? button("primary", t("hint-take"), () => takeHint(game))
      : button("secondary", t("keep-playing"), closeSheet),
  ];
}

/**
 * @param {string} text
 * @param {string} label
 * @param {() => void} onclick
 */
function confirm(text, label, onclick, cancelLabel = t("keep-playing")) {
  return [h("p", {}, text), button("danger", label, onclick), button("secondary", cancelLabel, closeSheet)];
}
