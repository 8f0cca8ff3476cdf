// Ignores the clicks that the user did not mean.
//
// A refresh can put one row's button where another's was. A click that was aimed at the old one must do nothing.

const ACTIONS = "button, label, input[type=checkbox]";
const REACTION_MS = 1_000;
const ACTION_MS = 25_000; // after this long, the user may have stopped the page from loading

// Where controls were until a refresh moved or removed them. A place is remembered for as long as a person needs to
// notice the change, and beyond that while the pointer rests on it.
let vacated = [];
let pointer = null;

/** Run a function that changes the page, and remember the places that controls have left. */
export function guardClicks(change) {
  const controls = [...document.querySelectorAll(`main :is(${ACTIONS}, a, summary)`)];
  const places = controls.map((control) => ({ control, box: control.getBoundingClientRect() }));
  change();
  forgetOldPlaces();
  for (const { control, box } of places) {
    const now = control.getBoundingClientRect();
    if (now.x !== box.x || now.y !== box.y) vacated.push({ control, box, at: Date.now() });
  }
}

function forgetOldPlaces() {
  vacated = vacated.filter(({ box, at }) => Date.now() - at < REACTION_MS || (pointer && isIn(box, pointer)));
}

function isIn(box, { x, y }) {
  return box.left <= x && x < box.right && box.top <= y && y < box.bottom;
}

document.addEventListener("pointermove", (event) => {
  forgetOldPlaces();
  pointer = event.pointerType === "touch" ? null : event;
});

document.addEventListener("click", (event) => {
  const control = event.target.closest(ACTIONS);
  const isFromKeyboard = event.detail === 0;
  if (!control || isFromKeyboard || control.closest(":popover-open")) return;
  forgetOldPlaces();
  const aims = vacated.filter(({ box }) => isIn(box, event));
  if (aims.length && !aims[0].control.contains(control) && !control.contains(aims[0].control)) {
    event.preventDefault();
    vacated = [];
    document.getElementById("moved").showPopover();
  }
});

// A double click must act once. Its second click may reach the page that the first one has loaded.
document.addEventListener("click", (event) => {
  if (event.detail > 1 && event.target.closest("button")) event.preventDefault();
});

// A second submission would replace the first one's result with a report that nothing was left to do.
let submittedAt = null;

document.addEventListener("submit", (event) => {
  if (event.target.method !== "post") return;
  if (submittedAt !== null && Date.now() - submittedAt < ACTION_MS) event.preventDefault();
  else submittedAt = Date.now();
});

window.addEventListener("pageshow", () => {
  submittedAt = null; // the user has come back to this page
});
