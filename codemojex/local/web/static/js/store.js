// The page's state: people, chats, the current person and chat, and read markers. Views listen for "change" events.

const STORAGE_KEY = "codemojex.read";
const ANSWER_TIMEOUT_MS = 15_000;

export class Store extends EventTarget {
  constructor() {
    super();
    this.bot = { id: 0, name: "", username: "" };
    this.people = new Map();
    this.chats = new Map();
    this.symbols = { names: {}, keys: [] };
    this.languages = [];
    this.me = null; // id of the current person
    this.chatId = null; // id of the open chat
    this.runId = ""; // identifies the server run that the feed's sequence numbers belong to
    this.n = 0; // the sequence number of the last feed entry applied
    this.pendingPresses = new Map(); // press id -> {chat, message, data}
    this.earlyAnswers = new Map(); // answers that arrived before the id of their press was known
    this.read = loadReadMarkers();
  }

  /** Replace the whole state. */
  load(state) {
    this.bot = state.bot;
    this.symbols = state.symbols;
    this.languages = state.languages;
    this.n = state.n;
    this.runId = state.life;
    this.people = new Map(state.people.map((person) => [person.id, person]));
    this.chats = new Map(state.chats.map((chat) => [chat.id, withMessageMap(chat)]));
    for (const person of this.people.values()) {
      for (const chat of this.chatsOf(person.id)) this.read[readMarkerKey(person.id, chat.id)] ??= lastId(chat);
    }
    this.emit("all");
  }

  /** Apply one feed entry. An entry that was already applied is ignored. */
  apply(entry) {
    if (entry.n <= this.n) return;
    this.n = entry.n;
    const chat = typeof entry.chat === "number" ? this.chats.get(entry.chat) : null;
    switch (entry.kind) {
      case "person":
        this.people.set(entry.person.id, entry.person);
        return this.emit("people");
      case "chat":
        this.chats.set(entry.chat.id, withMessageMap(entry.chat));
        return this.emit("chat", { chat: entry.chat.id });
      case "message":
        return this.#applyMessage(entry);
      case "deleted":
        chat?.messages.delete(entry.id);
        if (chat) chat.pinned = chat.pinned.filter((id) => id !== entry.id);
        return this.emit("deleted", { chat: entry.chat, id: entry.id });
      case "pinned":
        if (chat) chat.pinned = entry.ids;
        return this.emit("pinned", { chat: entry.chat });
      case "reactions":
        if (chat?.messages.has(entry.id)) chat.messages.get(entry.id).reactions = entry.reactions;
        return this.emit("message", { chat: entry.chat, id: entry.id, fresh: false });
      case "answer":
        return this.#applyAnswer(entry);
    }
  }

  #applyMessage(entry) {
    const chat = this.chats.get(entry.chat);
    if (!chat) return;
    const fresh = !chat.messages.has(entry.message.id);
    chat.messages.set(entry.message.id, entry.message);
    this.emit("message", { chat: entry.chat, id: entry.message.id, fresh });
  }

  #applyAnswer(entry) {
    const press = this.pendingPresses.get(entry.press);
    if (!press) this.earlyAnswers.set(entry.press, entry);
    this.pendingPresses.delete(entry.press);
    if (press) this.emit("message", { chat: press.chat, id: press.message, fresh: false });
    if (entry.person === this.me && (entry.text || entry.link))
      this.emit("answer", { text: entry.text, alert: entry.alert, link: entry.link });
  }

  /** Mark a button as busy until its press is answered or times out. */
  trackPress(press, button) {
    if (this.earlyAnswers.delete(press)) return;
    this.pendingPresses.set(press, button);
    this.emit("message", { chat: button.chat, id: button.message, fresh: false });
    setTimeout(
      () =>
        this.pendingPresses.delete(press) &&
        this.emit("message", { chat: button.chat, id: button.message, fresh: false }),
      ANSWER_TIMEOUT_MS,
    );
  }

  /** Return whether a press of this button is awaiting its answer. */
  isPending(chat, message, data) {
    return [...this.pendingPresses.values()].some(
      (each) => each.chat === chat && each.message === message && each.data === data,
    );
  }

  /** Set the current person and chat. If the person is not in that chat, no chat is open. */
  go(me, chatId) {
    this.me = me;
    this.chatId = chatId !== null && this.isMember(me, chatId) ? chatId : null;
    this.emit("place");
  }

  isMember(person, chatId) {
    return this.chats.get(chatId)?.members.includes(person) ?? false;
  }

  /** Return a person's chats: the private chat first, then the groups by most recent activity. */
  chatsOf(person) {
    const mine = [...this.chats.values()].filter((chat) => chat.members.includes(person));
    return mine.sort(
      (one, other) =>
        (other.kind === "private") - (one.kind === "private") || lastDate(other) - lastDate(one),
    );
  }

  /** Count the messages from others that a person has not seen in a chat. */
  unread(person, chat) {
    const seen = this.read[readMarkerKey(person, chat.id)] ?? 0;
    let count = 0;
    for (const message of [...chat.messages.values()].reverse()) {
      if (message.id <= seen) break;
      if (message.from !== person && !message.service) count += 1;
    }
    return count;
  }

  /** Mark the open chat as read by the current person. */
  markRead() {
    const chat = this.chats.get(this.chatId);
    if (!chat) return;
    const last = lastId(chat);
    const markerKey = readMarkerKey(this.me, chat.id);
    if (this.read[markerKey] === last) return;
    this.read[markerKey] = last;
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify(this.read));
    this.emit("read");
  }

  /** Return the symbols on the chat's newest emoji keyboard, or else the default palette. */
  keysOf(chat) {
    for (const message of [...chat.messages.values()].reverse()) {
      const labels = message.keyboard.flat().map((button) => button.label);
      const symbols = labels.filter((label) => Object.hasOwn(this.symbols.names, label));
      if (symbols.length >= 6) return symbols;
    }
    return this.symbols.keys;
  }

  emit(what, detail = {}) {
    this.dispatchEvent(new CustomEvent("change", { detail: { what, ...detail } }));
  }
}

/** Return the last message of a chat, or undefined if it is empty. */
export function lastMessage(chat) {
  return [...chat.messages.values()].at(-1);
}

function lastId(chat) {
  return lastMessage(chat)?.id ?? 0;
}

function lastDate(chat) {
  return lastMessage(chat)?.date ?? 0;
}

function withMessageMap(chat) {
  return { ...chat, messages: new Map(chat.messages.map((message) => [message.id, message])) };
}

function readMarkerKey(person, chat) {
  return `${person}/${chat}`;
}

/** Load the read markers that were saved before the page was reloaded. */
function loadReadMarkers() {
  try {
    return JSON.parse(sessionStorage.getItem(STORAGE_KEY)) ?? {};
  } catch {
    return {};
  }
}
