/** Open and close sheets (modal dialogs), and go back. The URL's fragment never changes, because it holds the launch data. */

import { state, update } from "../state.js";
import { loadStats } from "./ending.js";
import { loadFriends } from "./friends.js";
import { loadSettings } from "./settings.js";

/** @import { Sheet } from "../state.js" */

/** @type {Partial<Record<Sheet, Sheet>>} The sheet that Back returns to. */
const PARENT_SHEETS = {
  "manage-friends": "friends",
  "remove-friend": "manage-friends",
  "replace-link": "manage-friends",
};

/** @param {Sheet} sheet */
export function showSheet(sheet) {
  update({ sheet, toast: null });
  if (sheet === "stats") loadStats();
  if (sheet === "friends") loadFriends();
  if (sheet === "settings") loadSettings();
}

export const closeSheet = () => update({ sheet: null });

export function canGoBack() {
  return !state.problem && (state.sheet !== null || (state.screen === "room" && state.game !== null));
}

export function goBack() {
  if (state.sheet) update({ sheet: PARENT_SHEETS[state.sheet] ?? null });
  else if (canGoBack()) update({ screen: state.game?.ending ? "ending" : "board" });
}
