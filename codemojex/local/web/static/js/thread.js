// The open chat's message list. While it is scrolled to the bottom, it scrolls automatically to show new messages.

import { h } from "./dom.js";
import { bubble } from "./bubbles.js";
import { day, dayName } from "./formatting.js";

const PAGE_SIZE = 200;
const BOTTOM_THRESHOLD_PX = 60;
const GROUPING_WINDOW_S = 300;

export class Thread {
  constructor(log, down, store, handlers) {
    this.log = log;
    this.down = down;
    this.store = store;
    this.handlers = { ...handlers, jump: (id) => this.jump(id) };
    this.shownCount = PAGE_SIZE;
    this.unseenCount = 0;
    this.down.addEventListener("click", () => this.#scrollToBottom());
    this.log.addEventListener("scroll", () => this.#updateScrollState());
    new ResizeObserver(() => this.#onResize()).observe(log);
  }

  get chat() {
    return this.store.chats.get(this.store.chatId);
  }

  /** Render the open chat, scrolled to its newest message. */
  open() {
    this.shownCount = PAGE_SIZE;
    this.#draw();
    this.#scrollToBottom();
  }

  /** Add a new message, or update an existing one. */
  put(id, fresh) {
    const message = this.chat?.messages.get(id);
    if (!message) return;
    const wasFollowing = this.following;
    if (this.log.querySelector(".empty")) this.#draw();
    else this.#replace(message);
    this.#updateGrouping();
    if (fresh && message.from === this.store.me) this.#scrollToBottom();
    else if (wasFollowing) this.#scrollToBottom();
    else if (fresh) this.#incrementUnseen();
  }

  remove(id) {
    this.#findRow(id)?.remove();
    if (this.log.querySelector("[data-id]")) this.#updateGrouping();
    else this.#draw();
  }

  /** Scroll a message into view and highlight it. */
  jump(id) {
    const row = this.#findRow(id);
    if (!row) return;
    row.scrollIntoView({ block: "center" });
    row.classList.remove("found");
    void row.offsetWidth; // force a reflow, so that the animation restarts
    row.classList.add("found");
  }

  // -- private ---------------------------------------------------------------------------------

  #findRow(id) {
    return this.log.querySelector(`[data-id="${CSS.escape(String(id))}"]`);
  }

  #draw() {
    this.log.replaceChildren();
    const chat = this.chat;
    if (!chat) return;
    const all = [...chat.messages.values()];
    const newest = all.slice(-this.shownCount);
    if (newest.length < all.length) this.log.append(this.#showEarlierButton());
    if (newest.length === 0) this.log.append(this.#emptyState(chat));
    this.log.append(...newest.map((message) => this.#bubble(message)));
    this.#updateGrouping();
  }

  #bubble(message) {
    return bubble(
      message,
      { store: this.store, chat: this.chat, group: this.chat.kind === "group" },
      this.handlers,
    );
  }

  #emptyState(chat) {
    const texts =
      chat.kind === "private"
        ? this.#introduction()
        : ["No messages yet.", "/new starts a game for everyone in this group."];
    return h(
      "div",
      { class: "empty" },
      h("img", { src: "static/icon.svg", alt: "", width: 72, height: 72 }),
      h("p", { class: "empty-title" }, texts[0]),
      h("p", {}, texts[1]),
    );
  }

  /** Return the title and text for an empty private chat, from the bot's description. */
  #introduction() {
    const [first, ...rest] = (this.store.people.get(this.store.me)?.description ?? "").split("\n");
    return first
      ? [first, rest.join("\n")]
      : ["Crack the secret emoji code.", "Press Start to learn how to play."];
  }

  #showEarlierButton() {
    const show = () => {
      const below = this.log.scrollHeight - this.log.scrollTop;
      this.shownCount += PAGE_SIZE;
      this.#draw();
      this.log.scrollTop = this.log.scrollHeight - below;
    };
    return h("button", { type: "button", class: "earlier", on: { click: show } }, "Show earlier messages");
  }

  /** Append or replace a message's row, keeping the focus on the same button. */
  #replace(message) {
    const before = this.#findRow(message.id);
    const row = this.#bubble(message);
    if (!before) return this.log.append(row);
    const place = before.contains(document.activeElement) ? document.activeElement.dataset.place : null;
    const hadFocus = before.contains(document.activeElement);
    before.replaceWith(row);
    if (!hadFocus) return;
    const target =
      (place && row.querySelector(`[data-place="${place}"]`)) || row.querySelector(".key, .more");
    target?.focus({ preventScroll: true });
  }

  /** Insert the day separators, and mark the first and last row of each group of messages. */
  #updateGrouping() {
    for (const separator of this.log.querySelectorAll(".day")) separator.remove();
    const rows = [...this.log.querySelectorAll("[data-id]")];
    const messages = rows.map((row) => this.chat.messages.get(Number(row.dataset.id)));
    rows.forEach((row, index) => {
      const [before, message, after] = [messages[index - 1], messages[index], messages[index + 1]];
      if (!before || day(before.date) !== day(message.date))
        row.before(h("p", { class: "day" }, h("span", {}, dayName(message.date))));
      row.classList.toggle("first", !areGrouped(before, message));
      row.classList.toggle("last", !areGrouped(message, after));
    });
  }

  #scrollToBottom() {
    this.log.scrollTop = this.log.scrollHeight;
    this.following = true;
    this.#markSeen();
  }

  #onResize() {
    if (this.following) this.#scrollToBottom();
    this.height = this.log.clientHeight;
  }

  #incrementUnseen() {
    this.unseenCount += 1;
    this.#updateScrollState();
  }

  #updateScrollState() {
    // A resize also fires scroll events, which must not be mistaken for the user scrolling.
    if (this.log.clientHeight !== this.height) return;
    this.following = this.log.scrollHeight - this.log.scrollTop - this.log.clientHeight < BOTTOM_THRESHOLD_PX;
    if (this.following) this.#markSeen();
    this.down.hidden = this.following;
    this.down.querySelector(".badge").textContent = this.unseenCount || "";
    this.down.setAttribute(
      "aria-label",
      this.unseenCount ? `Jump to latest: ${this.unseenCount} new` : "Jump to latest",
    );
  }

  #markSeen() {
    this.unseenCount = 0;
    this.down.hidden = true;
    if (document.visibilityState === "visible") this.handlers.seen();
  }
}

/** Return whether two messages are grouped: they have the same sender and day, and are close in time. */
function areGrouped(one, other) {
  return (
    Boolean(one && other && !one.service && !other.service) &&
    one.from === other.from &&
    day(one.date) === day(other.date) &&
    other.date - one.date < GROUPING_WINDOW_S
  );
}
