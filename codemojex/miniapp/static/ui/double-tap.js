/**
 * Ignore the second tap of a double tap, which would otherwise press whatever the first has put under the finger.
 *
 * The rule compares the taps' own times and positions, so it needs no timer and holds for every screen and sheet.
 */

/** @typedef {{ x: number, y: number }} Point */

const CONTROLS = "button, summary";

export const DOUBLE_TAP_MS = 400;
const DOUBLE_TAP_PX = 48;
const PRESS_ANIMATION_PX = 8; // a button moves by less than this while it is pressed

/** @type {{ tap: MouseEvent, control: Element | null, boxes: Map<Element | null, DOMRect> } | undefined} */
let previous;

/** @param {MouseEvent} tap A click, in its capture phase. */
export function ignoreSecondTap(tap) {
  if (tap.detail === 0) return; // the keyboard has pressed a button
  const control = /** @type {Element} */ (tap.target).closest(CONTROLS);
  const boxes = reachableControls();
  if (
    previous &&
    tap.timeStamp - previous.tap.timeStamp < DOUBLE_TAP_MS &&
    isNear(tap, previous.tap, DOUBLE_TAP_PX)
  ) {
    // Quick input is deliberate on a control that is meant to be tapped repeatedly, and on a neighbour that the player
    // could already see there.
    const isDeliberate =
      control === previous.control
        ? control?.hasAttribute("data-repeats")
        : hasStayed(previous.boxes.get(control), boxes.get(control));
    if (!isDeliberate) {
      tap.preventDefault();
      tap.stopPropagation();
    }
  }
  previous = { tap, control, boxes };
}

/** @type {(one: Point | undefined, other: Point | undefined, px: number) => boolean | undefined} */
const isNear = (one, other, px) => one && other && Math.hypot(one.x - other.x, one.y - other.y) < px;

/** @type {(before: Point | undefined, after: Point | undefined) => boolean | undefined} */
export const hasStayed = (before, after) => isNear(before, after, PRESS_ANIMATION_PX);

/**
 * Return the box of each control that no sheet covers.
 * @returns {Map<Element | null, DOMRect>}
 */
function reachableControls() {
  const controls = (document.querySelector("dialog[open]") ?? document).querySelectorAll(CONTROLS);
  return new Map([...controls].map((each) => [each, each.getBoundingClientRect()]));
}
