/** Tap, long press and drag on the board's buttons. A tap is a plain click, so keyboards and screen readers work. */

const HOLD_MS = 450;
const DRAG_THRESHOLD_PX = 10;

/**
 * @typedef {object} Gestures
 * @property {() => void} tap
 * @property {() => void} [hold] Also runs on a right click.
 * @property {((index: number) => void) | null} [drop] Makes the button draggable onto its siblings.
 */

/** Whether the current press was already handled as a long press or a drag, so that its click must be ignored. */
let handled = false;
let cancelHold = () => {};

/**
 * Return the props that give a button its gestures.
 * @param {Gestures} handlers
 */
export function gestures({ tap, hold, drop }) {
  function holdOnce() {
    cancelHold();
    if (!handled) hold?.();
    handled = true;
  }
  return {
    /** @param {PointerEvent} event */
    onpointerdown(event) {
      handled = false;
      if (event.button === 0) track(event, hold && holdOnce, drop);
    },
    /** @param {TouchEvent} event Unless cancelled, a quick drag counts as a fling and Chromium drops the next tap. */
    ontouchmove(event) {
      if (drop && event.cancelable && event.touches.length === 1) event.preventDefault();
    },
    onkeydown() {
      handled = false;
    },
    /** @param {MouseEvent} event The page takes the focus instead of the button, so that Enter submits the guess. */
    onmousedown(event) {
      event.preventDefault();
      if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
      window.focus(); // in a frame, the cancelled event leaves the keyboard with the client
    },
    /** @param {MouseEvent} event */
    onclick(event) {
      if (!handled || event.detail === 0) tap();
    },
    /** @param {MouseEvent} event */
    oncontextmenu(event) {
      event.preventDefault();
      holdOnce();
    },
  };
}

/**
 * Track the pointer from a press until its release, to detect a long press or a drag.
 * @param {PointerEvent} down
 * @param {Gestures["hold"]} hold
 * @param {Gestures["drop"]} drop
 */
function track(down, hold, drop) {
  const button = /** @type {HTMLElement} */ (down.currentTarget);
  const siblings = [...(button.parentElement?.children ?? [])];
  const press = new AbortController();
  const timer = hold && setTimeout(hold, HOLD_MS);
  let dragging = false;
  let target = -1;
  cancelHold = () => clearTimeout(timer);

  /** @param {PointerEvent} event */
  function move(event) {
    const [x, y] = [event.clientX - down.clientX, event.clientY - down.clientY];
    if (event.pointerId !== down.pointerId || (!dragging && Math.hypot(x, y) < DRAG_THRESHOLD_PX)) return;
    clearTimeout(timer);
    if (!drop || (handled && !dragging)) return;
    dragging = handled = true;
    button.dataset.dragging = "";
    button.style.setProperty("--drag", `translate(${x}px, ${y}px)`);
    target = siblings.findIndex((sibling) => isOver(event, sibling));
    for (const [index, sibling] of siblings.entries())
      sibling.toggleAttribute("data-target", index === target);
  }

  /** @param {PointerEvent} event */
  function end(event) {
    if (event.pointerId !== down.pointerId) return;
    clearTimeout(timer);
    press.abort();
    delete button.dataset.dragging;
    for (const sibling of siblings) sibling.removeAttribute("data-target");
    if (event.type === "pointerup" && target >= 0) drop?.(target);
  }

  window.addEventListener("pointermove", move, { signal: press.signal });
  window.addEventListener("pointerup", end, { signal: press.signal });
  window.addEventListener("pointercancel", end, { signal: press.signal });
}

/**
 * Whether the pointer is over an element, allowing for a finger that strays up or down.
 * @param {PointerEvent} event
 * @param {Element} element
 */
function isOver({ clientX, clientY }, element) {
  const { left, right, top, bottom, height } = element.getBoundingClientRect();
  return clientX >= left - 4 && clientX <= right + 4 && clientY >= top - height && clientY <= bottom + height;
}
