/**
 * Ignore taps on a control that a response or another player has just put under the player's finger.
 *
 * This applies to the controls that are marked with `guarded`. A control that the player's own tap reveals works at
 * once, because the player expects it. There, double-tap.js ignores an accidental second tap.
 */

import { hasStayed } from "./double-tap.js";

/** @import { View } from "./dom.js" */

const INACTIVE_MS = 1000;

/** @type {WeakMap<Element, number>} The timer that activates a control again. */
const timers = new WeakMap();
/** @type {Event | undefined} */
let latestInput;

for (const type of ["click", "submit", "cancel"]) {
  document.addEventListener(
    type,
    (event) => {
      latestInput = event;
    },
    true,
  );
}

/**
 * Mark a control that starts a game, gives one up, takes a hint, or adds or removes a friend.
 * @param {View} control
 * @param {string} [subject] What it acts on, if that can change while its label and its place stay the same.
 * @returns {View}
 */
export function guarded(control, subject = "") {
  return { ...control, props: { ...control.props, "data-guarded": subject } };
}

/**
 * Render the page. Unless the player's input caused this render, deactivate for a second each guarded control that
 * it adds, uncovers, moves or relabels.
 * @param {() => void} render
 */
export function guardNewControls(render) {
  // A render is a microtask, so the event that caused it is still being dispatched.
  if (latestInput && latestInput.eventPhase !== Event.NONE) return render();
  const before = describeControls();
  render();
  for (const [control, { meaning, box }] of describeControls()) {
    const old = before.get(control);
    if (old?.meaning !== meaning || !hasStayed(old.box, box)) deactivate(control);
  }
}

/** @param {MouseEvent} tap A click, in its capture phase. */
export function ignoreInactiveControl(tap) {
  if (!(/** @type {Element} */ (tap.target).closest("[data-guarded][aria-disabled]"))) return;
  tap.preventDefault();
  tap.stopPropagation();
}

function describeControls() {
  const sheet = document.querySelector("dialog[open]");
  return new Map(
    [...document.querySelectorAll("[data-guarded]:not([hidden])")].map((control) => {
      const isCovered = sheet !== null && !sheet.contains(control);
      const meaning = [control.textContent, control.getAttribute("data-guarded"), isCovered].join();
      return [control, { meaning, box: control.getBoundingClientRect() }];
    }),
  );
}

/** @param {Element} control With `disabled` instead of `aria-disabled`, it would lose the focus. */
function deactivate(control) {
  control.setAttribute("aria-disabled", "true");
  clearTimeout(timers.get(control));
  timers.set(
    control,
    setTimeout(() => control.removeAttribute("aria-disabled"), INACTIVE_MS),
  );
}
