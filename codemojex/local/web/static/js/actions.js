// Sends the user's actions to the server, and shows any error as a toast.

import { menu } from "./overlay.js";
import { Refused } from "./connection.js";

const REACTIONS = ["👍", "🔥", "😁", "🎉", "🤔", "💯"];

export class Actions {
  constructor(store, connection, toast) {
    this.store = store;
    this.connection = connection;
    this.toast = toast;
  }

  /** Run an action on the server. Resolves to its result, or to null if it was refused. */
  async act(name, body) {
    try {
      return await this.connection.act(name, body);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      this.toast.show(error.message);
      return null;
    }
  }

  /** Send a message to the open chat. Resolves to false if it could not be sent. */
  async say(text, replyTo) {
    return (await this.act("say", { ...this.#sender(), text, reply_to: replyTo })) !== null;
  }

  edit(message, text) {
    this.act("edit", { ...this.#sender(), message: message.id, text });
  }

  /** Press Start, with the payload of a deep link. */
  start(payload = "") {
    this.act("start", { person: this.store.me, payload });
  }

  async press(message, data) {
    const { chat, person } = this.#sender();
    const result = await this.act("press", { person, chat, message: message.id, data });
    if (result) this.store.trackPress(result.press, { chat, message: message.id, data });
  }

  /** Toggle the current person's reaction to a message. */
  react(message, emoji) {
    const mine = message.reactions.some((each) => each.emoji === emoji && each.by.includes(this.store.me));
    this.act("react", { ...this.#sender(), message: message.id, emojis: mine ? [] : [emoji] });
  }

  /** Send an inline query from the open chat. Resolves to the bot's results, or to null on an error. */
  ask(text) {
    return this.act("ask", { ...this.#sender(), text });
  }

  /** Send an inline result to the open chat. */
  choose(query, result) {
    this.act("choose", { ...this.#sender(), query, result });
  }

  /** Return the text that a t.me/share link shares, or null for any other link. */
  sharedText(url) {
    if (!/^(?:www\.)?t\.me$/iu.test(url.hostname) || url.pathname !== "/share/url") return null;
    return [url.searchParams.get("text"), url.searchParams.get("url")].filter(Boolean).join("\n");
  }

  /** Return the start payload of a deep link to this bot, or null for any other link. */
  startPayload(url) {
    const name = url.pathname.slice(1).toLowerCase();
    const isOurBot = /^(?:www\.)?t\.me$/iu.test(url.hostname) && name === this.store.bot.username.toLowerCase();
    return isOurBot ? (url.searchParams.get("start") ?? "") : null;
  }

  /** Open a message's menu at its button or at the pointer. `setTarget(target)` starts a reply or an edit. */
  menu(event, message, setTarget) {
    event.preventDefault();
    const anchor =
      event.type === "contextmenu" ? { x: event.clientX, y: event.clientY } : event.currentTarget;
    const items = [
      { emojis: REACTIONS, run: (emoji) => this.react(message, emoji) },
      { label: "Reply", icon: "reply", run: () => setTarget({ kind: "reply", message }) },
    ];
    if (message.text) items.push({ label: "Copy text", icon: "copy", run: () => this.copy(message.text) });
    if (message.from === this.store.me) {
      const remove = () => this.act("delete", { ...this.#sender(), message: message.id });
      if (message.text)
        items.push({ label: "Edit", icon: "edit", run: () => setTarget({ kind: "edit", message }) });
      items.push({ label: "Delete", icon: "remove", run: remove });
    }
    menu(anchor, items);
  }

  /** Copy text to the clipboard. */
  async copy(text) {
    try {
      await navigator.clipboard.writeText(text);
      this.toast.show("Copied");
    } catch {
      this.toast.show("The browser blocked access to the clipboard");
    }
  }

  #sender() {
    return { person: this.store.me, chat: this.store.chatId };
  }
}
