/** The error screens that replace the game when it cannot be shown. Each tells the player what to do next. */

import { isInGroup, openChat, playInChat } from "../actions/chat.js";
import { play } from "../actions/games.js";
import { retryLaunch } from "../actions/launch.js";
import { showRoom } from "../actions/room.js";
import { t } from "../i18n.js";
import { canClose, close } from "../platform/telegram.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { button, emoji, screenTitle } from "./controls.js";

/** @import { ProblemKind } from "../state.js" */

/** @param {{ kind: ProblemKind, detail?: string }} problem */
export function problem({ kind, detail = "" }) {
  /** @type {Record<ProblemKind, [string, string, string, ...Action[]]>} */
  const screens = {
    outside: ["✈️", t("outside-title"), t("outside-text"), goToChat],
    expired: ["⏳", t("expired-title"), t("expired-text"), closeApp, playInChat],
    banned: ["🚫", t("banned-title"), t("banned-text"), goToChat, closeApp],
    maintenance: ["🛠️", t("maintenance"), t("maintenance-text"), tryAgain, closeApp], // the chat is closed too
    "not-member": ["🔒", t("not-member-title"), detail || t("not-member-text"), tryAgain, playInChat],
    unrecognized: ["👋", t("unrecognized-title"), detail, tryAgain, playInChat],
    link: ["🔗", t("link-title"), detail, playHere, playInChat],
    gone: ["🧩", t("gone-title"), detail, playHere, playInChat],
    forgotten: ["🧹", t("forgotten-title"), t("forgotten-text"), playHere, closeApp],
    offline: ["📴", t("offline-title"), t("offline-text"), tryAgain, playInChat],
    unreachable: ["📡", t("unreachable-title"), t("unreachable-text"), tryAgain, playInChat],
    down: ["🔌", t("down-title"), t("down-text"), tryAgain, playInChat],
    broken: ["🧩", t("broken-title"), t("broken-text"), tryAgain, playInChat],
    wait: ["⏳", t("wait-title"), t("wait-text"), tryAgain, playInChat],
    busy: ["👥", t("busy-title"), t("busy-text"), tryAgain, playInChat],
  };
  const [symbol, title, text, ...actions] = screens[kind];
  const isAboutMembership = kind === "not-member" || kind === "unrecognized";
  // The group's own board still works, and closing the app returns to it.
  if (isInGroup() && actions.includes(tryAgain) && !actions.includes(closeApp) && !isAboutMembership)
    actions.splice(1, 0, backToChat);
  const buttons = actions.map((action) => action()).filter((each) => each !== null);
  return [
    h(
      "div.notice",
      { role: "alert", "data-problem": kind },
      emoji(symbol),
      screenTitle(title),
      h("p.muted", {}, text),
      isAboutMembership && h("p.muted", {}, t("not-member-advice")),
    ),
    h(
      "div.actions",
      {},
      buttons.map(([label, onclick], index) => {
        const control = button(index ? "secondary" : "primary", label, onclick);
        return onclick === play ? guarded(control) : control;
      }),
    ),
  ];
}

/** @typedef {() => [string, () => unknown] | null} Action A button's label and handler; null if it cannot work here. */

/** @type {Action} */
const tryAgain = () => [t("try-again"), retryLaunch];

/** @type {Action} */
const playHere = () => state.session && [t("play"), state.room ? showRoom : play];

/** @type {Action} */
const backToChat = () => [t("back-to-chat"), close];

/** @type {Action} */
const goToChat = () => [t("open-chat"), openChat];

/** @type {Action} */
const closeApp = () => (canClose() ? [t("close"), close] : null);
