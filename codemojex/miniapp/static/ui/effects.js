/** Feedback that is not part of the state: screen reader announcements and one-off animations. */

import { isFramed } from "../platform/bridge.js";

export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** @param {string} text */
export function announce(text) {
  // An open dialog makes the rest of the page inert, so it has a live region of its own.
  const region = document.querySelector("dialog[open] .announcer") ?? document.querySelector("#announcer");
  const line = document.createElement("p");
  line.textContent = text;
  region?.append(line);
  while (region && region.childElementCount > 3) region.firstElementChild?.remove();
}

/** @param {string} selector */
export function shake(selector) {
  if (reducedMotion.matches) return;
  const transform = [0, -7, 6, -4, 2, 0].map((x) => `translateX(${x}px)`);
  document.querySelector(selector)?.animate({ transform }, 320);
}

/** @param {string} selector */
export function focus(selector) {
  // Focusing an element in a frame would take the keyboard from a player who is writing in the chat beside it.
  if (isFramed && !document.hasFocus()) return;
  const element = document.querySelector(selector);
  if (element instanceof HTMLElement) element.focus({ preventScroll: true });
}
