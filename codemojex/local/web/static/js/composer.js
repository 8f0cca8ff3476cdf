// The message composer: the text box, command menu, emoji palette and the reply or edit bar.

import { icon } from "./dom.js";
import { Commands } from "./commands.js";
import { avatar } from "./formatting.js";
import { InlineResults } from "./inline-results.js";
import { Palette } from "./palette.js";

const MAX_HEIGHT_PX = 150;
const ELEMENT_IDS = [
  "text",
  "commands",
  "offers",
  "palette",
  "smile",
  "send",
  "who",
  "menu",
  "begin",
  "writing",
  "aim",
  "unaim",
];

export class Composer {
  /**
   * `handlers` has `send(text, replyTo)`, `edit(message, text)`, `start(payload)`, `who(anchor)` and, for
   * inline mode, `ask(text)` and `choose(query, result)`.
   */
  constructor(form, store, handlers) {
    this.form = form;
    this.store = store;
    this.handlers = handlers;
    this.target = null; // {kind: "reply" | "edit", message}
    this.drafts = new Map();
    for (const id of ELEMENT_IDS) this[id] = form.querySelector(`#${id}`);
    this.list = new Commands(this.commands, this.text, (name) => this.#send(`/${name}`));
    this.keys = new Palette(this.palette, this.smile, (symbol) => this.#insert(symbol));
    this.inline = new InlineResults(this.offers, {
      ask: (text) => this.handlers.ask(text),
      pick: (query, result) => {
        this.#setText("");
        this.handlers.choose(query, result);
      },
      start: (payload) => {
        this.#setText("");
        this.handlers.start(payload);
      },
    });
    this.#listen();
  }

  // -- public ----------------------------------------------------------------------------------

  /** Show the composer for the current person and chat. Unsent text is saved separately for each such pair. */
  open() {
    this.setTarget(null);
    this.drafts.set(this.draftKey, this.text.value);
    this.draftKey = `${this.store.me}/${this.store.chatId}`;
    this.text.value = this.drafts.get(this.draftKey) ?? "";
    this.draw();
    this.#onTextChanged();
    this.list.hide();
  }

  /** Update the buttons, the palette and the placeholder text. */
  draw() {
    const chat = this.store.chats.get(this.store.chatId);
    const me = this.store.people.get(this.store.me);
    this.form.hidden = !chat;
    if (!chat || !me) return;
    const started = chat.kind === "group" || chat.messages.size > 0;
    this.begin.hidden = started;
    this.writing.hidden = !started;
    this.who.replaceChildren(avatar(me.id, me.name, { size: "small" }));
    this.who.setAttribute("aria-label", `Sending as ${me.name}. Switch person`);
    this.text.placeholder = chat.kind === "group" ? `Message as ${me.name}` : "Message or emojis";
    this.keys.setSymbols(this.store.keysOf(chat), this.store.symbols.names);
    this.#onTextChanged();
  }

  /** Start replying to or editing a message. Passing null cancels either. */
  setTarget(target) {
    if (this.target?.kind === "edit" || target?.kind === "edit")
      this.text.value = target?.kind === "edit" ? target.message.text : "";
    this.target = target;
    this.aim.hidden = target === null;
    if (target === null) return;
    this.aim.querySelector(".aim-icon").replaceChildren(icon(target.kind));
    this.aim.querySelector(".aim-who").textContent =
      target.kind === "edit" ? "Edit" : `Reply to ${target.message.name}`;
    this.aim.querySelector(".aim-text").textContent = target.message.text.split("\n")[0];
    this.focus();
    this.#onTextChanged();
  }

  /** Restore text that failed to send, unless the user has typed something else since. */
  restore(text) {
    if (!this.text.value) this.text.value = text;
    this.#onTextChanged();
  }

  /** Put this text in the message box and focus it. */
  fill(text) {
    this.#setText(text);
    this.focus();
  }

  focus() {
    (this.writing.hidden ? this.begin : this.text).focus();
  }

  // -- private ---------------------------------------------------------------------------------

  #listen() {
    this.form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#send(this.text.value);
    });
    this.text.addEventListener("input", () => {
      this.#onTextChanged();
      this.list.filter(this.#botCommands(), this.text.value);
    });
    this.text.addEventListener("keydown", (event) => this.#onKeyDown(event));
    this.text.addEventListener("blur", () => this.list.hide());
    this.menu.addEventListener("pointerdown", (event) => event.preventDefault());
    this.menu.addEventListener("click", () => {
      const wasOpen = this.list.open;
      this.text.focus();
      this.list.show(wasOpen ? [] : this.#botCommands(), 0);
    });
    this.begin.addEventListener("click", () => this.handlers.start());
    this.who.addEventListener("click", () => this.handlers.who(this.who));
    this.unaim.addEventListener("click", () => this.setTarget(null));
  }

  #botCommands() {
    return this.store.people.get(this.store.me)?.commands ?? [];
  }

  #onKeyDown(event) {
    if (event.isComposing) return;
    const commands = this.list;
    if (commands.open && (event.key === "ArrowDown" || event.key === "ArrowUp")) {
      event.preventDefault();
      commands.step(event.key === "ArrowDown" ? 1 : -1);
    } else if (commands.marked && event.key === "Tab" && !event.shiftKey) {
      event.preventDefault();
      this.#setText(`/${commands.marked} `);
    } else if (event.key === "Escape" && (commands.open || this.target)) {
      event.stopPropagation();
      if (commands.open) commands.hide();
      else this.setTarget(null);
    } else if (event.key === "Enter" && !event.shiftKey) {
      event.preventDefault();
      this.#send(commands.marked ? `/${commands.marked}` : this.text.value);
    }
  }

  #send(text) {
    const { target } = this;
    if (!text.trim()) return;
    this.#setText("");
    this.target = null;
    this.aim.hidden = true;
    if (target?.kind === "edit") this.handlers.edit(target.message, text);
    else this.handlers.send(text, target?.message.id ?? null);
  }

  #setText(text) {
    this.text.value = text;
    this.list.hide();
    this.#onTextChanged();
  }

  /** After the text changes, resize the box and update the send button, inline results and dimmed symbols. */
  #onTextChanged() {
    this.text.style.height = "auto";
    this.text.style.height = `${Math.min(this.text.scrollHeight, MAX_HEIGHT_PX)}px`;
    this.send.disabled = !this.text.value.trim();
    this.inline.follow(this.store.bot.username, this.text.value);
    this.keys.dim(this.text.value);
  }

  #insert(symbol) {
    this.text.setRangeText(symbol, this.text.selectionStart, this.text.selectionEnd, "end");
    this.#onTextChanged();
  }
}
