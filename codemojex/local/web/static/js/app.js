// The web client's entry point. It creates the views and connects them to the URL, server events and user actions.

import { h, icon } from "./dom.js";
import { Actions } from "./actions.js";
import { Composer } from "./composer.js";
import { avatar } from "./formatting.js";
import { Toast, showAlert, askGroup, askPerson, menu } from "./overlay.js";
import { Sheets } from "./sheets.js";
import { Side } from "./side.js";
import { Store } from "./store.js";
import { nextTheme, setTheme, theme } from "./theme.js";
import { Thread } from "./thread.js";
import { Connection } from "./connection.js";

const byId = (id) => document.getElementById(id);

const store = new Store();
const toast = new Toast(byId("toast"));
const connection = new Connection(store, {
  onEntries: (entries) => entries.forEach((entry) => store.apply(entry)),
  onDisconnect: (stopped) =>
    showBanner(
      stopped
        ? "Offline: the game was stopped. This page will reconnect when it is running again."
        : "Offline: the connection was lost. Reconnecting …",
    ),
  onConnect: () => showBanner(""),
});

const actions = new Actions(store, connection, toast);
const sheets = new Sheets(byId("app"), store, actions, followLink);

// -- user actions ----------------------------------------------------------------------------------

async function send(text, replyTo) {
  const { me, chatId } = store;
  const sent = await actions.say(text, replyTo);
  if (!sent && store.me === me && store.chatId === chatId) composer.restore(text);
}

/** Follow a share link or a deep link to this bot, as Telegram does. Return false for any other link. */
function followLink(url, anchor) {
  const shared = actions.sharedText(url);
  if (shared !== null) return fillInChosenChat(anchor, shared);
  const payload = actions.startPayload(url);
  if (payload === null) return false;
  if (url.searchParams.has("startapp")) {
    sheets.launch({ link: url.href });
    return true;
  }
  go(store.me, store.me);
  actions.start(payload);
  return true;
}

/** Let the user pick a chat, then open it with this text in the message box. */
function fillInChosenChat(anchor, text) {
  menu(
    anchor,
    store.chatsOf(store.me).map((chat) => ({
      label: chat.title,
      face: { id: chat.id, name: chat.title },
      run: () => {
        go(store.me, chat.id);
        composer.fill(text);
      },
    })),
  );
  return true;
}

/** Start an inline query, in the open chat or in one that the user picks. */
function startInlineQuery(anchor, text, inOpenChat) {
  const typed = `@${store.bot.username} ${text}`;
  if (inOpenChat) composer.fill(typed);
  else fillInChosenChat(anchor, typed);
}

async function createPerson(fields) {
  const result = await actions.act("person", fields);
  if (result) toast.show(`${store.people.get(result.person)?.name ?? "A new person"} was added`);
}

function openNewMenu(event) {
  menu(event.currentTarget, [
    {
      label: "New group …",
      icon: "group",
      run: () => askGroup([...store.people.values()], store.me, createGroup),
    },
    { label: "New person …", icon: "person", run: () => askPerson(store.languages, createPerson) },
  ]);
}

async function createGroup({ title, members }) {
  const result = await actions.act("group", { title, owner: store.me, members });
  if (result) pendingRoute = { me: store.me, chatId: result.chat };
  applyRoute();
}

function openPersonMenu(anchor) {
  const people = [...store.people.values()];
  menu(
    anchor,
    people.map((person) => ({
      label: person.name,
      face: person,
      checked: person.id === store.me,
      run: () => go(person.id, chatAfterSwitch(person.id)),
    })),
  );
}

/** Return the chat to show after switching to `person`: the same group if they are in it, or their private chat. */
function chatAfterSwitch(person) {
  return store.isMember(person, store.chatId) ? store.chatId : store.chatId === null ? null : person;
}

// -- routing: the person and chat are in the URL, so that Back, reload and a second window work -----

let pendingRoute = null; // a new chat to open as soon as it appears in the store

/** Switch at once. Setting `location.hash` would switch later, and the next keys would reach the old chat. */
function go(me, chatId) {
  const hash = chatId === null ? `#${me}` : `#${me}/${chatId}`;
  if (location.hash !== hash) history.pushState(null, "", hash);
  applyRoute();
}

/** Switch to the person and chat that the URL names. */
function applyRoute() {
  if (pendingRoute && store.chats.has(pendingRoute.chatId)) {
    const { me, chatId } = pendingRoute;
    pendingRoute = null;
    return go(me, chatId);
  }
  const [me, chatId] = location.hash.slice(1).split("/").map(Number);
  const person = store.people.has(me) ? me : [...store.people.keys()][0];
  if (person === undefined) return;
  const wide = matchMedia("(min-width: 760px)").matches;
  store.go(person, chatId || (wide ? (chatAfterSwitch(person) ?? person) : null));
}

// -- rendering -------------------------------------------------------------------------------------

const handlers = {
  link: followLink,
  command: (text) => send(text, null),
  press: (message, data) => actions.press(message, data),
  copy: (text) => actions.copy(text),
  ask: startInlineQuery,
  app: (button) => sheets.launch(button),
  react: (message, emoji) => actions.react(message, emoji),
  menu: (event, message) => actions.menu(event, message, (target) => composer.setTarget(target)),
  seen: () => store.markRead(),
};
const thread = new Thread(byId("log"), byId("down"), store, handlers);
const composer = new Composer(byId("composer"), store, {
  send,
  edit: (message, text) => actions.edit(message, text),
  start: (payload) => {
    if (payload) go(store.me, store.me);
    actions.start(payload);
  },
  ask: (text) => actions.ask(text),
  choose: (query, result) => actions.choose(query, result),
  who: openPersonMenu,
});
const side = new Side(
  { people: byId("people"), chats: byId("chats"), newcomer: byId("newcomer") },
  store,
  (me, chatId) => go(me, chatId ?? chatAfterSwitch(me)),
);

function drawHeader() {
  const chat = store.chats.get(store.chatId);
  byId("app").dataset.view = chat ? "chat" : "list";
  byId("main").classList.toggle("nowhere", !chat);
  const name = store.people.get(store.me)?.name ?? "";
  document.title = chat ? `${chat.title} · ${name}` : "codemojex";
  if (!chat) return;
  const names = chat.members.map((id) => store.people.get(id)?.name ?? "someone");
  byId("chat-avatar").replaceChildren(avatar(chat.id, chat.title, { bot: chat.kind === "private" }));
  byId("chat-title").replaceChildren(h("bdi", {}, chat.title));
  byId("open-app").hidden = chat.kind !== "private" || !store.bot.app;
  byId("open-app").lastElementChild.textContent = store.bot.app;
  byId("chat-about").textContent =
    chat.kind === "private" ? `bot · private chat with ${name}` : `${names.join(", ")} and the bot`;
}

/** Show the newest pinned message above the chat. Clicking it scrolls to the message. */
function drawPinned() {
  const chat = store.chats.get(store.chatId);
  const message = chat?.messages.get(chat.pinned.at(-1));
  byId("pinned").hidden = !message;
  if (!message) return;
  const [first, second] = message.text.split("\n").filter((line) => line.trim());
  byId("pinned").querySelector(".pinned-text").textContent = [first, second].filter(Boolean).join(" · ");
  byId("pinned").onclick = () => thread.jump(message.id);
}

function showBanner(text) {
  byId("banner").textContent = text;
  byId("banner").hidden = !text;
}

function drawThemeButton() {
  const now = theme();
  const label = `Colours: ${now}. Switch theme`;
  byId("theme").replaceChildren(icon({ auto: "auto", light: "sun", dark: "moon" }[now]));
  byId("theme").setAttribute("aria-label", label);
  byId("theme").title = label;
}

store.addEventListener("change", ({ detail }) => {
  if (detail.what === "answer" && detail.link) return followLink(new URL(detail.link));
  if (detail.what === "answer") return detail.alert ? showAlert(detail.text) : toast.show(detail.text);
  if (detail.what === "all" || (detail.what === "chat" && pendingRoute)) applyRoute();
  if (detail.what === "chat" && detail.chat === store.chatId) drawHeader(); // its members have changed
  if (detail.what === "place") {
    drawHeader();
    sheets.draw();
    composer.open(); // open the composer first, because its height sets the space left for messages
    thread.open();
  }
  if (detail.what === "message" && detail.chat === store.chatId) thread.put(detail.id, detail.fresh);
  if (detail.what === "deleted" && detail.chat === store.chatId) thread.remove(detail.id);
  if (detail.what !== "read") composer.draw();
  if (detail.what !== "read") drawPinned();
  side.draw();
});

addEventListener("hashchange", applyRoute);
document.addEventListener(
  "visibilitychange",
  () => document.visibilityState === "visible" && thread.following && store.markRead(),
);
document.addEventListener("keydown", (event) => {
  const noOverlay = !document.querySelector("dialog[open], .menu");
  if (event.key === "Escape" && noOverlay && document.activeElement?.id !== "text") composer.focus();
});
byId("back").addEventListener("click", () => go(store.me, null));
byId("open-app").addEventListener("click", () => sheets.launch());
byId("new").addEventListener("click", openNewMenu);
byId("newcomer").addEventListener("click", () => createPerson({}));
byId("skip").addEventListener("click", (event) => {
  event.preventDefault();
  composer.focus();
});
byId("theme").addEventListener("click", () => {
  setTheme(nextTheme());
  sheets.sendTheme();
  drawThemeButton();
});
drawThemeButton();
for (const each of document.querySelectorAll("[data-icon]")) each.prepend(icon(each.dataset.icon));
connection
  .open()
  .catch(() => showBanner("The game cannot be reached. Open the address that codemojex play --web printed."));
