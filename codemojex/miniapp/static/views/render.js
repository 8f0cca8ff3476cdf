/** Render the page, then do what markup cannot express: open the dialog, scroll and move the focus. */

import { state } from "../state.js";
import { h, patch } from "../ui/dom.js";
import { focus } from "../ui/effects.js";
import { banner } from "./banner.js";
import { board } from "./board.js";
import { toastView } from "./controls.js";
import { ending } from "./ending.js";
import { header } from "./header.js";
import { scrollToNewest } from "./history.js";
import { groupLobby, roomLobby } from "./lobby.js";
import { problem } from "./problem.js";
import { sheet } from "./sheets.js";

const root = /** @type {HTMLElement} */ (document.querySelector("#app"));

let shownScreen = "";
let shownSheet = state.sheet;
let shownHistory = "";

export function render() {
  if (state.screen === "loading" && !state.problem) return;
  const focused = document.activeElement;
  const screen =
    state.problem?.kind ?? `${state.screen} ${state.screen === "room" ? state.room?.code : state.game?.id}`;
  root.dataset.screen = state.problem ? "problem" : state.screen;
  root.toggleAttribute("data-busy", state.busy);
  patch(root, [
    !state.problem && header(),
    h("main", { key: screen }, state.problem ? problem(state.problem) : [banner(), ...content()]),
    !state.sheet && toastView(),
    sheet(),
  ]);

  const dialog = /** @type {HTMLDialogElement} */ (root.querySelector("dialog"));
  if (state.sheet && !dialog.open) dialog.showModal();
  if (!state.sheet && dialog.open) dialog.close();

  const lostFocus =
    focused?.isConnected === false && !root.querySelector("main :focus, header :focus, dialog[open] :focus");
  if (state.sheet) {
    if (state.sheet !== shownSheet || lostFocus) focus("#sheet-title");
  } else if ((screen !== shownScreen && shownScreen) || lostFocus) {
    focus("#screen-title");
  }
  shownScreen = screen;
  shownSheet = state.sheet;

  // Scroll to the newest guess only when a row is added or the list is resized, so that other renders do not interrupt
  // a player who is reading earlier rows.
  const history = root.querySelector(".history .rows");
  const layout = [screen, history?.clientHeight, history?.querySelector("li:last-child")?.textContent].join();
  if (history && layout !== shownHistory) scrollToNewest(history);
  shownHistory = layout;
}

function content() {
  const { game, screen } = state;
  if (screen === "group") return groupLobby();
  if (screen === "room" || !game) return roomLobby();
  return screen === "ending" && game.ending ? ending(game, game.ending) : board(game);
}
