// The open chat's message list. It follows new messages while it is scrolled to the bottom.

import { h } from "./dom.js";
import { bubble } from "./bubbles.js";
import { day, dayName } from "./looks.js";

const SHOWN = 200;
const NEAR_PX = 60;
const TOGETHER_S = 300;

export class Thread {
  constructor(log, down, store, act) {
    this.log = log;
    this.down = down;
    this.store = store;
    this.act = { ...act, jump: (id) => this.jump(id) };
    this.shown = SHOWN;
    this.missed = 0;
    this.down.addEventListener("click", () => this.#toBottom());
    this.log.addEventListener("scroll", () => this.#look());
    new ResizeObserver(() => this.#fit()).observe(log);
  }

  get chat() {
    return this.store.chats.get(this.store.here);
  }

  /** Render the open chat, scrolled to its newest message. */
  open() {
    this.shown = SHOWN;
    this.#draw();
    this.#toBottom();
  }

  /** Add a new message, or update an existing one. */
  put(id, fresh) {
    const message = this.chat?.messages.get(id);
    if (!message) return;
    const stay = this.following;
    if (this.log.querySelector(".empty")) this.#draw();
    else this.#replace(message);
    this.#arrange();
    if (fresh && message.from === this.store.me) this.#toBottom();
    else if (stay) this.#toBottom();
    else if (fresh) this.#miss();
  }

  remove(id) {
    this.#row(id)?.remove();
    if (this.log.querySelector("[data-id]")) this.#arrange();
    else this.#draw();
  }

  /** Scroll a message into view and highlight it. */
  jump(id) {
    const row = this.#row(id);
    if (!row) return;
    row.scrollIntoView({ block: "center" });
    row.classList.remove("found");
    void row.offsetWidth; // force a reflow, so that the animation restarts
    row.classList.add("found");
  }

  // -- private ---------------------------------------------------------------------------------

  #row(id) {
    return this.log.querySelector(`[data-id="${CSS.escape(String(id))}"]`);
  }

  #draw() {
    this.log.replaceChildren();
    const chat = this.chat;
    if (!chat) return;
    const all = [...chat.messages.values()];
    const newest = all.slice(-this.shown);
    if (newest.length < all.length) this.log.append(this.#earlier());
    if (newest.length === 0) this.log.append(this.#empty(chat));
    this.log.append(...newest.map((message) => this.#bubble(message)));
    this.#arrange();
  }

  #bubble(message) {
    return bubble(
      message,
      { store: this.store, chat: this.chat, group: this.chat.kind === "group" },
      this.act,
    );
  }

  #empty(chat) {
    const words =
      chat.kind === "private"
        ? this.#introduction()
        : ["Nothing was said here yet.", "/new starts a game for everybody in this group."];
    return h(
      "div",
      { class: "empty" },
      h("img", { src: "static/icon.svg", alt: "", width: 72, height: 72 }),
      h("p", { class: "empty-title" }, words[0]),
      h("p", {}, words[1]),
    );
  }

  /** Return the title and text for an empty private chat, from the bot's description. */
  #introduction() {
    const [first, ...rest] = (this.store.people.get(this.store.me)?.description ?? "").split("\n");
    return first
      ? [first, rest.join("\n")]
      : ["A code of emojis is hidden here.", "Press Start, and the bot explains the rest."];
  }

  #earlier() {
    const show = () => {
      const below = this.log.scrollHeight - this.log.scrollTop;
      this.shown += SHOWN;
      this.#draw();
      this.log.scrollTop = this.log.scrollHeight - below;
    };
    return h("button", { type: "button", class: "earlier", on: { click: show } }, "Show earlier messages");
  }

  /** Append or replace a message's row, keeping the focus on the same button. */
  #replace(message) {
    const before = this.#row(message.id);
    const row = this.#bubble(message);
    if (!before) return this.log.append(row);
    const place = before.contains(document.activeElement) ? document.activeElement.dataset.place : null;
    const inside = before.contains(document.activeElement);
    before.replaceWith(row);
    if (!inside) return;
    const target =
      (place && row.querySelector(`[data-place="${place}"]`)) || row.querySelector(".key, .more");
    target?.focus({ preventScroll: true });
  }

  /** Insert the day separators, and mark the first and last row of each group of messages. */
  #arrange() {
    for (const separator of this.log.querySelectorAll(".day")) separator.remove();
    const rows = [...this.log.querySelectorAll("[data-id]")];
    const messages = rows.map((row) => this.chat.messages.get(Number(row.dataset.id)));
    rows.forEach((row, index) => {
      const [before, message, after] = [messages[index - 1], messages[index], messages[index + 1]];
      if (!before || day(before.date) !== day(message.date))
        row.before(h("p", { class: "day" }, h("span", {}, dayName(message.date))));
      row.classList.toggle("first", !together(before, message));
      row.classList.toggle("last", !together(message, after));
    });
  }

  #toBottom() {
    this.log.scrollTop = this.log.scrollHeight;
    this.following = true;
    this.#seen();
  }

  #fit() {
    if (this.following) this.#toBottom();
    this.height = this.log.clientHeight;
  }

  #miss() {
    this.missed += 1;
    this.#look();
  }

  #look() {
    // A resize also fires scroll events, which must not be mistaken for the user scrolling.
    if (this.log.clientHeight !== this.height) return;
    this.following = this.log.scrollHeight - this.log.scrollTop - this.log.clientHeight < NEAR_PX;
    if (this.following) this.#seen();
    this.down.hidden = this.following;
    this.down.querySelector(".badge").textContent = this.missed || "";
    this.down.setAttribute(
      "aria-label",
      this.missed ? `To the newest: ${this.missed} new` : "To the newest message",
    );
  }

  #seen() {
    this.missed = 0;
    this.down.hidden = true;
    if (document.visibilityState === "visible") this.act.seen();
  }
}

/** Return whether two messages are grouped: they have the same sender and day, and are close in time. */
function together(one, other) {
  return (
    Boolean(one && other && !one.service && !other.service) &&
    one.from === other.from &&
    day(one.date) === day(other.date) &&
    other.date - one.date < TOGETHER_S
  );
}
