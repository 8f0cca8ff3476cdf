/** The error screens that replace the game when it cannot be shown. Each tells the player what to do next. */

import { play } from "../actions/games.js";
import { showRoom } from "../actions/room.js";
import { t } from "../i18n.js";
import { canClose, close } from "../platform/telegram.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { button, emoji, screenTitle } from "./controls.js";

/** @import { ProblemKind } from "../state.js" */

/** @param {{ kind: ProblemKind, detail?: string }} problem */
export function problem({ kind, detail = "" }) {
  /** @type {Record<ProblemKind, [string, string, string]>} */
  const screens = {
    outside: ["✈️", t("outside-title"), t("outside-text")],
    expired: ["⏳", t("expired-title"), t("expired-text")],
    banned: ["🚫", t("banned-title"), t("banned-text")],
    maintenance: ["🛠️", t("maintenance"), t("maintenance-text")],
    "not-member": ["🔒", t("not-member-title"), t("not-member-text")],
    link: ["🔗", t("link-title"), detail],
    gone: ["🧩", t("gone-title"), detail],
    forgotten: ["🧹", t("forgotten-title"), t("forgotten-text")],
    unreachable: ["📡", t("unreachable-title"), t("unreachable-text")],
    wait: ["⏳", t("wait-title"), t("wait-text")],
  };
  const [symbol, title, text] = screens[kind];
  return [
    h(
      "div.notice",
      { role: "alert", "data-problem": kind },
      emoji(symbol),
      screenTitle(title),
      h("p.muted", {}, text),
    ),
    h("div.actions", {}, action(kind)),
  ];
}

/** @param {ProblemKind} kind */
function action(kind) {
  if (kind === "unreachable" || kind === "maintenance")
    return button("primary", t("try-again"), () => location.reload());
  if ((kind === "link" || kind === "gone" || kind === "forgotten") && state.session)
    return button("primary", t("play"), state.room ? showRoom : play);
  return canClose() && button("primary", t("close"), close);
}
