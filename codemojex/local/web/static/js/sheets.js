// Manages the Mini Apps that are open in this window, one per person, and handles their requests.

import { webAddress } from "./entities.js";
import { askChat, askConsent } from "./overlay.js";
import { Sheet } from "./sheet.js";

// Limit the open apps: each holds a connection for its event stream, and a browser allows only six per server.
const MAX_OPEN_APPS = 4;

export class Sheets {
  /** `follow(url)` opens a link to the bot, and returns false for any other link. */
  constructor(parent, store, actions, follow) {
    this.parent = parent;
    this.store = store;
    this.actions = actions;
    this.follow = follow;
    this.open = new Map(); // person id -> Sheet, oldest first
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.sendTheme());
  }

  /** Open the app from a `{link}`, from a `{message, button}`, or by default from the menu button. */
  async launch(source = {}) {
    const { me: person, chatId, runId } = this.store;
    const opener = document.activeElement;
    const launch = await this.actions.act("launch", { person, chat: chatId ?? person, ...source });
    if (!launch) return;
    this.#remove(person);
    if (this.open.size >= MAX_OPEN_APPS) this.#remove(this.open.keys().next().value);
    const sheet = new Sheet(launch, this.store.bot.name, this.store.people.get(person).name, {
      close: () => {
        this.#remove(person);
        // Return the focus to the button that opened the app or, if an edit has replaced it, to the message list.
        (opener?.isConnected ? opener : document.getElementById("log")).focus();
      },
      openLink: (address) => this.#openLink(person, address),
      sharePrepared: (id) => this.#sharePrepared(person, id),
      allowMessages: () => this.#allowMessages(person),
    });
    this.open.set(person, sheet);
    this.runId = runId;
    this.parent.append(sheet.element);
    this.draw();
  }

  /** Show the current person's app. The other apps are hidden but keep running. */
  draw() {
    for (const [person, sheet] of this.open) {
      // Close apps that were opened before a server restart, because the Mini App is now on a different port.
      if (this.runId !== this.store.runId) this.#remove(person);
      else sheet.setVisible(person === this.store.me);
    }
  }

  /** Send the client's current colours to every app. */
  sendTheme() {
    for (const sheet of this.open.values()) sheet.sendTheme();
  }

  #remove(person) {
    this.open.get(person)?.remove();
    this.open.delete(person);
  }

  async #openLink(person, address) {
    const url = webAddress(address);
    if (!url || person !== this.store.me) return;
    const text = this.actions.sharedText(url);
    if (text !== null) {
      const chat = await askChat(text, this.#shareTargets(person));
      if (chat) await this.actions.act("say", { person, chat: chat.id, text });
    } else if (!this.follow(url)) window.open(url, "_blank", "noopener,noreferrer");
  }

  /** Ask for a chat and send a prepared message to it. Resolves to null on success, or to Telegram's error code. */
  async #sharePrepared(person, id) {
    const preview = await this.actions.act("preview", { person, id });
    if (!preview) return "MESSAGE_EXPIRED";
    const chats = this.#shareTargets(person).filter((chat) => preview.chats.includes(chat.id));
    if (chats.length === 0) return "MESSAGE_SEND_FAILED";
    const chat = await askChat(preview.text, chats);
    if (!chat) return "USER_DECLINED";
    return (await this.actions.act("share", { person, id, chat: chat.id })) ? null : "MESSAGE_SEND_FAILED";
  }

  async #allowMessages(person) {
    const started = this.store.chats.get(person).messages.size > 0;
    const question = `Allow ${this.store.bot.name} to send you messages?`;
    if (!started && !(await askConsent("Allow messages", question, "Allow"))) return false;
    return (await this.actions.act("allow", { person })) !== null;
  }

  /** Return the chats that a person can share to. Groups come first, because other people can read them. */
  #shareTargets(person) {
    const [own, ...groups] = this.store.chatsOf(person);
    return [...groups, own];
  }
}
