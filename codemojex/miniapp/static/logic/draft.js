/** Pure functions that edit the draft (the guess being composed). They never change a locked spot. */

/** @typedef {(string | null)[]} Slots One emoji, or null, for each spot. */
/** @typedef {{ slots: Slots, selected: number | null }} Draft */

/**
 * Return a draft that holds only the locked emojis.
 * @param {Slots} locked
 * @returns {Draft}
 */
export function emptyDraft(locked) {
  return { slots: [...locked], selected: null };
}

/**
 * Return the draft's emojis, or null if a spot is empty.
 * @param {Draft} draft
 */
export function completed({ slots }) {
  const symbols = slots.filter((symbol) => symbol !== null);
  return symbols.length === slots.length ? symbols : null;
}

/**
 * Put an emoji in the selected spot, or else in the first empty spot. If the emoji is already in the draft, move it to
 * the selected spot, or remove it if no other spot is selected. Returns the same draft if nothing can change.
 * @param {Draft} draft
 * @param {Slots} locked
 * @param {string} symbol
 * @returns {Draft}
 */
export function pressKey(draft, locked, symbol) {
  if (locked.includes(symbol)) return draft;
  const current = draft.slots.indexOf(symbol);
  if (current >= 0) {
    return draft.selected === null || draft.selected === current
      ? put(draft, current, null)
      : swap(draft, locked, current, draft.selected);
  }
  const target = draft.selected ?? draft.slots.indexOf(null);
  return target < 0 ? draft : put(draft, target, symbol);
}

/**
 * Handle a tap on a spot: select it, swap it with the selected spot, or empty it if it is already selected.
 * @param {Draft} draft
 * @param {Slots} locked
 * @param {number} index
 * @returns {Draft}
 */
export function pressSlot(draft, locked, index) {
  const { slots, selected } = draft;
  if (locked[index]) return draft;
  if (selected === index) return put(draft, index, null);
  if (selected === null || (!slots[selected] && !slots[index])) return { slots, selected: index };
  return swap(draft, locked, selected, index);
}

/**
 * @param {Draft} draft
 * @param {Slots} locked
 * @param {number} from
 * @param {number} to
 * @returns {Draft}
 */
export function swap(draft, locked, from, to) {
  if (locked[from] || locked[to]) return draft;
  return put(put(draft, from, draft.slots[to] ?? null), to, draft.slots[from] ?? null);
}

/**
 * Empty the selected spot, or else the last filled one.
 * @param {Draft} draft
 * @param {Slots} locked
 * @returns {Draft}
 */
export function erase(draft, locked) {
  const removable = draft.slots.map((symbol, index) => symbol !== null && !locked[index]);
  const index =
    draft.selected !== null && removable[draft.selected] ? draft.selected : removable.lastIndexOf(true);
  return index < 0 ? draft : put(draft, index, null);
}

/**
 * Return a draft filled with `symbols`, except that locked emojis keep their spots. The emojis that they displace
 * move to the spots that they leave.
 * @param {Slots} symbols
 * @param {Slots} locked
 * @returns {Draft}
 */
export function draftFrom(symbols, locked) {
  const displaced = symbols.filter((symbol, index) => symbol && locked[index] && !locked.includes(symbol));
  const slots = locked.map((lock, index) => {
    const symbol = symbols[index] ?? null;
    return lock ?? (symbol && locked.includes(symbol) ? (displaced.shift() ?? null) : symbol);
  });
  return { slots, selected: null };
}

/**
 * @param {Draft} draft
 * @param {number} index
 * @param {string | null} symbol
 * @returns {Draft}
 */
function put(draft, index, symbol) {
  return { slots: draft.slots.map((each, at) => (at === index ? symbol : each)), selected: null };
}
