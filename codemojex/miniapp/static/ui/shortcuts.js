/**
 * Keyboard shortcuts on the board. As in the chat, A or 1 selects the first emoji key, B or 2 the second, and so on.
 */

import { clear, crossOut, erase, startFrom, tapKey } from "../actions/compose.js";
import { canGuess, submit } from "../actions/guesses.js";
import { completed } from "../logic/draft.js";
import { state } from "../state.js";
import { focus } from "./effects.js";

/** @param {number} index */
export const keyLetter = (index) => String.fromCharCode("A".charCodeAt(0) + index);

/** @param {KeyboardEvent} event */
export function handleShortcut(event) {
  const { game } = state;
  if (!game || state.screen !== "board" || state.sheet || state.problem || !canGuess(game)) return;
  if (event.ctrlKey || event.metaKey || event.altKey || event.repeat) return;

  const symbol = game.keys[keyIndex(event)];
  const last = game.guesses.at(-1);
  if (symbol && event.shiftKey) crossOut(symbol);
  else if (symbol) tapKey(symbol);
  else if (event.key === "Backspace") erase();
  else if (event.key === "Delete") clear();
  else if (event.key === "ArrowUp" && last) startFrom(last.symbols);
  else if (event.key === "Enter" && !(event.target instanceof HTMLButtonElement)) submit();
  else return;

  event.preventDefault();
  // Enter presses the focused button, so move the focus to Submit once the guess is complete.
  if (completed(state.draft) && event.target instanceof HTMLButtonElement) focus("#submit");
}

/**
 * Return the index of the emoji that a key selects, or -1. On a non-Latin layout, the physical key is used.
 * @param {KeyboardEvent} event
 */
function keyIndex({ key, code }) {
  const character = /^[a-z\d]$/i.test(key) ? key.toUpperCase() : /^(?:Key|Digit)(.)$/.exec(code)?.[1];
  if (!character) return -1;
  return /\d/.test(character) ? Number(character) - 1 : character.charCodeAt(0) - "A".charCodeAt(0);
}
