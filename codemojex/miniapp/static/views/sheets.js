/** The sheet: the page's only modal dialog, which slides up from the bottom. The browser manages its focus. */

import { openChat } from "../actions/chat.js";
import { removeFriend, replaceLink } from "../actions/friends.js";
import { giveUp, replaceGame, takeHint } from "../actions/games.js";
import { closeSheet, goBack } from "../actions/navigation.js";
import { leaveRoom } from "../actions/room.js";
import { isolate, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { describeHint } from "../wording.js";
import { button, iconButton, toastView } from "./controls.js";
import { rivalsList } from "./duel.js";
import { friendsSheet, manageFriendsSheet } from "./friends.js";
import { help } from "./help.js";
import { gamesMenu, levelsMenu, mainMenu } from "./menus.js";
import { settingsSheet } from "./settings.js";
import { statsSheet } from "./stats.js";

/** @import { Game } from "../types.js" */
/** @import { Child } from "../ui/dom.js" */
/** @typedef {[title: string, body: Child | Child[]]} Content */

export function sheet() {
  const content = contentOf();
  return h(
    "dialog",
    {
      "aria-labelledby": content && "sheet-title",
      // After Escape, `close` can arrive later than the next key or render. Browsers do not always send `cancel`.
      oncancel: closeSheet,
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
        { key: state.sheet, "data-sheet": state.sheet },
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
    content && h("div.announcer.visually-hidden", { "aria-live": "polite", "data-unmanaged": true }),
  );
}

/** @returns {Content | null} */
function contentOf() {
  const { game, session, friendToRemove, raceQuestion } = state;
  switch (state.sheet) {
    case "games":
      return session && [t("games"), gamesMenu(session)];
    case "levels":
      return session && [t("change-level"), levelsMenu(session)];
    case "menu":
      return session && [t("menu"), mainMenu(session)];
    case "help":
      return [t("help"), help()];
    case "stats":
      return [t("stats"), statsSheet()];
    case "settings":
      return [t("settings"), settingsSheet()];
    case "rivals":
      return session && [t("rivals"), rivalsList(session.rivals)];
    case "friends":
      return [t("friends"), friendsSheet()];
    case "manage-friends":
      return [t("friends-manage"), manageFriendsSheet()];
    case "remove-friend":
      return (
        friendToRemove && [
          t("friend-remove-title"),
          confirm(
            t("friend-remove-text", { name: isolate(friendToRemove.name) }),
            t("friend-remove"),
            () => removeFriend(friendToRemove),
            t("cancel"),
          ),
        ]
      );
    case "replace-link":
      return [
        t("link-replace-title"),
        confirm(t("link-replace-text"), t("link-replace"), replaceLink, t("cancel")),
      ];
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
    case "leave-race":
      return (
        raceQuestion && [t("leave-title"), confirm(raceQuestion.text, t("room-leave"), raceQuestion.confirm)]
      );
    case "start-chat":
      return [
        t("allow-messages"),
        [h("p", {}, t("start-chat-first")), button("primary", t("open-chat"), openChat)],
      ];
    default:
      return null;
  }
}

/** @param {Game} game */
function hint(game) {
  return [
    ...game.hints.map((symbol) => h("p", {}, h("b", {}, describeHint(game, symbol)))),
    game.hints_left > 0 && h("p", {}, t("hint-about")),
    h("p.muted", {}, t("hints-left", { n: game.hints_left })),
    game.hints_left > 0
      ? guarded(button("primary", t("hint-take"), () => takeHint(game)))
      : button("secondary", t("keep-playing"), closeSheet),
  ];
}

/**
 * @param {string} text
 * @param {string} label
 * @param {() => void} onclick
 */
function confirm(text, label, onclick, cancelLabel = t("keep-playing")) {
  return [
    h("p", {}, text),
    guarded(button("danger", label, onclick)),
    button("secondary", cancelLabel, goBack),
  ];
}
