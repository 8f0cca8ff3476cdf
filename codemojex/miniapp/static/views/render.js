/** Render the page, then do what markup cannot express: open the dialog, move the focus, fit and scroll the board. */

import { state } from "../state.js";
import { h, patch } from "../ui/dom.js";
import { focus } from "../ui/effects.js";
import { banner } from "./banner.js";
import { board } from "./board.js";
import { toastView } from "./controls.js";
import { ending } from "./ending.js";
import { header } from "./header.js";
import { groupLobby, roomLobby } from "./lobby.js";
import { problem } from "./problem.js";
import { sheet } from "./sheets.js";

const root = /** @type {HTMLElement} */ (document.querySelector("#app"));

/** What the style sheet leaves out, in this order, for as long as the guesses do not fit. */
const OPTIONAL_PARTS = ["code", "captions", "offers", "spacing"];

/** @type {WeakMap<HTMLElement, string>} */
const fittedContent = new WeakMap();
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

  const list = root.querySelector(".history .rows");
  if (!(list instanceof HTMLElement)) return;
  fitGuesses(list);
  // Scroll only when the row to show changes or the list is resized, so that other renders do not interrupt a player
  // who is reading earlier rows.
  const row = list.querySelector("li:last-child");
  const marked = list.querySelector(".contradicted");
  const layout = [screen, list.clientHeight, row?.textContent, marked?.textContent].join();
  if (layout !== shownHistory) {
    list.scrollTop = list.scrollHeight;
    marked?.scrollIntoView({ block: "nearest" });
  }
  shownHistory = layout;
}

/**
 * Give the board's space to the guesses first, and leave out as few other parts as possible. A breakpoint cannot do
 * this: the parts that would return above it take more space than a slightly taller screen adds.
 * @param {HTMLElement} list The list of guesses.
 */
function fitGuesses(list) {
  // Each attempt lays the page out again, which is too slow to repeat for every emoji of a draft.
  const parts = [...root.querySelectorAll("main > :not(.history), .history > :not(.draft)")];
  const content = [root.clientWidth, root.clientHeight, ...parts.map((each) => each.textContent)].join();
  if (content === fittedContent.get(list)) return;
  fittedContent.set(list, content);

  const overflows = () =>
    [list, list.parentElement].some((box) => box && box.scrollHeight > box.clientHeight + 1);
  const { scrollTop } = list;
  root.dataset.omits = "";
  for (const part of OPTIONAL_PARTS) if (overflows()) root.dataset.omits += ` ${part}`;
  if (list.scrollTop !== scrollTop) list.scrollTop = scrollTop;

  // Phones hide a scrollbar until it moves, so the style sheet draws one.
  list.toggleAttribute("data-scrolls", overflows());
  list.style.setProperty("--visible", String(list.clientHeight / list.scrollHeight));
  list.onscroll = () =>
    list.style.setProperty("--scrolled", String(list.scrollTop / (list.scrollHeight - list.clientHeight)));
}

function content() {
  const { game, screen } = state;
  if (screen === "group") return groupLobby();
  if (screen === "room" || !game) return roomLobby();
  return screen === "ending" && game.ending ? ending(game, game.ending) : board(game);
}
