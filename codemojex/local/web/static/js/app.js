// The entry point: connects the route in the URL, the server's events and the user's actions.

import { h, icon } from "./dom.js";
import { Deeds } from "./deeds.js";
import { Composer } from "./composer.js";
import { avatar } from "./looks.js";
import { Toast, alertWith, askGroup, askPerson, menu } from "./overlay.js";
import { Sheets } from "./sheets.js";
import { Side } from "./side.js";
import { Store } from "./store.js";
import { nextTheme, setTheme, theme } from "./theme.js";
import { Thread } from "./thread.js";
import { Wire } from "./wire.js";

const at = (id) => document.getElementById(id);

const store = new Store();
const toast = new Toast(at("toast"));
const wire = new Wire(store, {
  heard: (entries) => entries.forEach((entry) => store.apply(entry)),
  lost: (stopped) =>
    banner(
      stopped
        ? "Offline: the game was stopped. Once it runs again, this page goes on by itself."
        : "Offline: the connection is lost. Trying again …",
    ),
  found: () => banner(""),
});

const deeds = new Deeds(store, wire, toast);
const sheets = new Sheets(at("app"), store, deeds, link);

// -- user actions ----------------------------------------------------------------------------------

async function send(text, replyTo) {
  const { me, here } = store;
  const sent = await deeds.say(text, replyTo);
  if (!sent && store.me === me && store.here === here) composer.restore(text);
}

/** Follow a share link or a deep link to this bot, as Telegram does. Return false for any other link. */
function link(url, anchor) {
  const shared = deeds.shared(url);
  if (shared !== null) return carry(anchor, shared);
  const payload = deeds.payload(url);
  if (payload === null) return false;
  if (url.searchParams.has("startapp")) {
    sheets.launch({ link: url.href });
    return true;
  }
  go(store.me, store.me);
  deeds.start(payload);
  return true;
}

/** Let the user pick a chat, then open it with this text in the message box. */
function carry(anchor, text) {
  menu(
    anchor,
    store.chatsOf(store.me).map((chat) => ({
      label: chat.title,
      face: { id: chat.id, name: chat.title },
      run: () => {
        store.go(store.me, chat.id);
        go(store.me, chat.id);
        composer.fill(text);
      },
    })),
  );
  return true;
}

/** Start an inline query, in the open chat or in one that the user picks. */
function ask(anchor, text, here) {
  const typed = `@${store.bot.username} ${text}`;
  if (here) composer.fill(typed);
  else carry(anchor, typed);
}

async function newPerson(asked) {
  const found = await deeds.act("person", asked);
  if (found) toast.show(`${store.people.get(found.person)?.name ?? "Somebody new"} is here`);
}

function newThing(event) {
  menu(event.currentTarget, [
    {
      label: "New group …",
      icon: "group",
      run: () => askGroup([...store.people.values()], store.me, newGroup),
    },
    { label: "New person …", icon: "person", run: () => askPerson(newPerson) },
  ]);
}

async function newGroup({ title, members }) {
  const found = await deeds.act("group", { title, owner: store.me, members });
  if (found) wanted = { me: store.me, here: found.chat };
  settle();
}

function chooseWho(anchor) {
  const people = [...store.people.values()];
  menu(
    anchor,
    people.map((person) => ({
      label: person.name,
      face: person,
      checked: person.id === store.me,
      run: () => go(person.id, stay(person.id)),
    })),
  );
}

/** Return the chat to show after switching to `person`: the same group if they are in it, or their private chat. */
function stay(person) {
  return store.mayEnter(person, store.here) ? store.here : store.here === null ? null : person;
}

// -- routing: the person and chat are in the URL, so that back, reload and a second window work -----

let wanted = null; // a new chat to open as soon as it appears in the store

function go(me, here) {
  const hash = here === null ? `#${me}` : `#${me}/${here}`;
  if (location.hash === hash) settle();
  else location.hash = hash;
}

/** Switch to the person and chat that the URL names. */
function settle() {
  if (wanted && store.chats.has(wanted.here)) {
    const { me, here } = wanted;
    wanted = null;
    return go(me, here);
  }
  const [me, here] = location.hash.slice(1).split("/").map(Number);
  const person = store.people.has(me) ? me : [...store.people.keys()][0];
  if (person === undefined) return;
  const wide = matchMedia("(min-width: 760px)").matches;
  store.go(person, here || (wide ? (stay(person) ?? person) : null));
}

// -- rendering -------------------------------------------------------------------------------------

const actions = {
  link,
  command: (text) => send(text, null),
  press: (message, data) => deeds.press(message, data),
  copy: (text) => deeds.copy(text),
  ask,
  app: (button) => sheets.launch(button),
  react: (message, emoji) => deeds.react(message, emoji),
  menu: (event, message) => deeds.menu(event, message, (target) => composer.point(target)),
  seen: () => store.markRead(),
};
const thread = new Thread(at("log"), at("down"), store, actions);
const composer = new Composer(at("composer"), store, {
  send,
  edit: (message, text) => deeds.edit(message, text),
  start: (payload) => {
    if (payload) go(store.me, store.me);
    deeds.start(payload);
  },
  ask: (text) => deeds.ask(text),
  choose: (query, result) => deeds.choose(query, result),
  who: chooseWho,
});
const side = new Side(
  { people: at("people"), chats: at("chats"), newcomer: at("newcomer") },
  store,
  (me, here) => go(me, here ?? stay(me)),
);

function head() {
  const chat = store.chats.get(store.here);
  at("app").dataset.view = chat ? "chat" : "list";
  at("main").classList.toggle("nowhere", !chat);
  const name = store.people.get(store.me)?.name ?? "";
  document.title = chat ? `${chat.title} · ${name}` : "codemojex";
  if (!chat) return;
  const names = chat.members.map((id) => store.people.get(id)?.name ?? "somebody");
  at("chat-avatar").replaceChildren(avatar(chat.id, chat.title, { bot: chat.kind === "private" }));
  at("chat-title").replaceChildren(h("bdi", {}, chat.title));
  at("open-app").hidden = chat.kind !== "private" || !store.bot.app;
  at("open-app").lastElementChild.textContent = store.bot.app;
  at("chat-about").textContent =
    chat.kind === "private" ? `bot · private chat of ${name}` : `${names.join(", ")} and the bot`;
}

/** Show the newest pinned message above the chat. Clicking it scrolls to the message. */
function pinned() {
  const chat = store.chats.get(store.here);
  const message = chat?.messages.get(chat.pinned.at(-1));
  at("pinned").hidden = !message;
  if (!message) return;
  const [first, second] = message.text.split("\n").filter((line) => line.trim());
  at("pinned").querySelector(".pinned-text").textContent = [first, second].filter(Boolean).join(" · ");
  at("pinned").onclick = () => thread.jump(message.id);
}

function banner(text) {
  at("banner").textContent = text;
  at("banner").hidden = !text;
}

function themeButton() {
  const now = theme();
  const words = `Colours: ${now}. Change`;
  at("theme").replaceChildren(icon({ auto: "auto", light: "sun", dark: "moon" }[now]));
  at("theme").setAttribute("aria-label", words);
  at("theme").title = words;
}

store.addEventListener("change", ({ detail }) => {
  if (detail.what === "answer" && detail.link) return link(new URL(detail.link));
  if (detail.what === "answer") return detail.alert ? alertWith(detail.text) : toast.show(detail.text);
  if (detail.what === "all" || (detail.what === "chat" && wanted)) settle();
  if (detail.what === "chat" && detail.chat === store.here) head(); // its members have changed
  if (detail.what === "place") {
    head();
    sheets.draw();
    composer.open(); // first, because its height determines the space left for messages
    thread.open();
  }
  if (detail.what === "message" && detail.chat === store.here) thread.put(detail.id, detail.fresh);
  if (detail.what === "deleted" && detail.chat === store.here) thread.remove(detail.id);
  if (detail.what !== "read") composer.draw();
  if (detail.what !== "read") pinned();
  side.draw();
});

addEventListener("hashchange", settle);
document.addEventListener(
  "visibilitychange",
  () => document.visibilityState === "visible" && thread.following && store.markRead(),
);
document.addEventListener("keydown", (event) => {
  const free = !document.querySelector("dialog[open], .menu");
  if (event.key === "Escape" && free && document.activeElement?.id !== "text") composer.focus();
});
at("back").addEventListener("click", () => (location.hash = `#${store.me}`));
at("open-app").addEventListener("click", () => sheets.launch());
at("new").addEventListener("click", newThing);
at("newcomer").addEventListener("click", () => newPerson({}));
at("skip").addEventListener("click", (event) => {
  event.preventDefault();
  composer.focus();
});
at("theme").addEventListener("click", () => {
  setTheme(nextTheme());
  sheets.sendTheme();
  themeButton();
});
themeButton();
for (const each of document.querySelectorAll("[data-icon]")) each.prepend(icon(each.dataset.icon));
wire
  .open()
  .catch(() => banner("The game cannot be reached. Open the address that codemojex play --web printed."));
