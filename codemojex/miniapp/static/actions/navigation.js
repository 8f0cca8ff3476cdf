/** Open and close sheets (modal dialogs), and go back. The URL never changes: its fragment holds the launch data. */

import { state, update } from "../state.js";
import { loadStats } from "./ending.js";

/** @param {import("../state.js").Sheet} sheet */
export function showSheet(sheet) {
  update({ sheet, toast: null });
  if (sheet === "stats") loadStats();
}

export const closeSheet = () => update({ sheet: null });

export function canGoBack() {
  return !state.problem && (state.sheet !== null || (state.screen === "room" && state.game !== null));
}

export function goBack() {
  if (state.sheet) closeSheet();
  else if (canGoBack()) update({ screen: state.game?.ending ? "ending" : "board" });
}
