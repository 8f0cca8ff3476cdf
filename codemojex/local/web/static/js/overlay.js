// Overlays: toasts, alerts, menus and dialogs.

import { h, icon, moveFocus } from "./dom.js";
import { avatar } from "./formatting.js";

const TOAST_DURATION_MS = 3_500;
// Matches a draft guess (emojis and empty slots, with no letters or digits), which a toast shows in a larger size.
const DRAFT_PATTERN = /^[^\p{L}\p{N}]{1,40}$/u;

/** Shows a message for a few seconds. A new message replaces the current one. */
export class Toast {
  constructor(element) {
    this.element = element;
  }

  show(text) {
    clearTimeout(this.timer);
    this.element.hidden = false;
    this.element.textContent = text;
    this.element.classList.remove("shown");
    this.element.classList.toggle("big", DRAFT_PATTERN.test(text));
    void this.element.offsetWidth; // force a reflow, so that the animation restarts
    this.element.classList.add("shown");
    this.timer = setTimeout(() => (this.element.hidden = true), TOAST_DURATION_MS);
  }
}

/** Show a modal alert until the user dismisses it. */
export function showAlert(text) {
  const dialog = h("dialog", { class: "dialog alert", "aria-label": "Answer" });
  dialog.append(
    h("p", { class: "alert-text", dir: "auto" }, text),
    h(
      "form",
      { method: "dialog", class: "dialog-foot" },
      h("button", { class: "primary", autofocus: true }, "OK"),
    ),
  );
  return showDialog(dialog);
}

/**
 * Open a menu at `anchor`, an element or a point. Each item is `{label, icon, run}`, `{label, face, checked, run}` or,
 * for a row of reactions, `{emojis, run}`.
 */
export function menu(anchor, items) {
  document.querySelector(".menu")?.dispatchEvent(new Event("leave"));
  const previousFocus = document.activeElement;
  const box = h("div", { class: "menu", role: "menu" });
  const closeMenu = (restoreFocus) => {
    box.remove();
    document.removeEventListener("pointerdown", onOutsideClick, true);
    if (restoreFocus && previousFocus?.isConnected) previousFocus.focus();
  };
  const onOutsideClick = (event) => !box.contains(event.target) && closeMenu(false);
  const pick = (run) => () => {
    closeMenu(true);
    run();
  };
  box.append(...items.map((item) => (item.emojis ? emojiRow(item, pick) : menuItem(item, pick))));
  const entries = [...box.querySelectorAll("button")];
  box.addEventListener("leave", () => closeMenu(false));
  box.addEventListener("keydown", (event) => {
    if (event.key === "Escape" || event.key === "Tab") {
      event.preventDefault();
      event.stopPropagation();
      closeMenu(true);
    } else moveFocus(event, entries);
  });
  document.body.append(box);
  position(box, anchor);
  document.addEventListener("pointerdown", onOutsideClick, true);
  (box.querySelector("[aria-checked=true]") ?? entries[0]).focus();
}

function menuItem(item, pick) {
  const checked = item.checked === undefined ? {} : { "aria-checked": String(item.checked) };
  return h(
    "button",
    {
      type: "button",
      class: "menu-item",
      role: item.checked === undefined ? "menuitem" : "menuitemradio",
      ...checked,
      on: { click: pick(item.run) },
    },
    item.icon && icon(item.icon),
    item.face && avatar(item.face.id, item.face.name, { size: "small" }),
    h("bdi", {}, item.label),
  );
}

function emojiRow(item, pick) {
  const buttons = item.emojis.map((emoji) =>
    h(
      "button",
      {
        type: "button",
        class: "menu-emoji",
        role: "menuitem",
        "aria-label": `React with ${emoji}`,
        on: { click: pick(() => item.run(emoji)) },
      },
      emoji,
    ),
  );
  return h("div", { class: "menu-row", role: "none" }, buttons);
}

/** Position the menu next to its anchor, keeping it inside the window. */
function position(box, anchor) {
  const rect =
    anchor instanceof Element
      ? anchor.getBoundingClientRect()
      : { left: anchor.x, right: anchor.x, top: anchor.y, bottom: anchor.y };
  const { width, height } = box.getBoundingClientRect();
  const left = rect.left + width + 8 > innerWidth ? rect.right - width : rect.left;
  const top = rect.bottom + height + 8 > innerHeight ? rect.top - height - 4 : rect.bottom + 4;
  box.style.left = `${Math.min(Math.max(8, left), innerWidth - width - 8)}px`;
  box.style.top = `${Math.max(8, top)}px`;
}

/** Ask for a name and a language, then call `done({name, language})`. */
export function askPerson(languages, done) {
  const name = h("input", {
    name: "name",
    maxlength: 64,
    autocomplete: "off",
    placeholder: "First name",
    autofocus: true,
  });
  const language = h(
    "select",
    { name: "language" },
    ...languages.map((each) => h("option", { value: each.code }, each.name)),
  );
  const fields = [h("label", {}, "Name", name), h("label", {}, "Language in Telegram", language)];
  showFormDialog("New person", "Add", fields, () => done({ name: name.value, language: language.value }));
}

/** Ask for a title and members, then call `done({title, members})`. */
export function askGroup(people, me, done) {
  const title = h("input", {
    name: "title",
    maxlength: 64,
    autocomplete: "off",
    placeholder: "Group name",
    autofocus: true,
    required: true,
  });
  const boxes = people.map((person) => {
    const box = h("input", { type: "checkbox", value: person.id, checked: true, disabled: person.id === me });
    return {
      box,
      row: h(
        "label",
        { class: "pick" },
        box,
        avatar(person.id, person.name, { size: "small" }),
        h("bdi", {}, person.name),
      ),
    };
  });
  const fields = [
    h("label", {}, "Title", title),
    h(
      "fieldset",
      {},
      h("legend", {}, "Members (the bot is always added)"),
      h(
        "div",
        { class: "picks" },
        boxes.map((each) => each.row),
      ),
    ),
  ];
  showFormDialog("New group", "Create", fields, () => {
    const members = boxes.filter((each) => each.box.checked).map((each) => Number(each.box.value));
    done({ title: title.value, members });
  });
}

/** Ask a yes-or-no question. Resolves to true if the button `buttonLabel` is pressed. */
export function askConsent(title, question, buttonLabel) {
  return new Promise((resolve) => {
    const dialog = showFormDialog(title, buttonLabel, h("p", {}, question), () => resolve(true));
    dialog.addEventListener("close", () => resolve(false));
  });
}

/** Preview a message and ask where to send it. Resolves to one of `chats`, or to null if cancelled. */
export function askChat(text, chats) {
  const rows = chats.map((chat, index) =>
    h(
      "label",
      { class: "pick" },
      h("input", { type: "radio", name: "chat", value: index, checked: index === 0 }),
      avatar(chat.id, chat.title, { size: "small", bot: chat.kind === "private" }),
      h("bdi", {}, chat.title),
    ),
  );
  const fields = [
    h("p", { class: "preview", dir: "auto" }, text),
    h("fieldset", {}, h("legend", {}, "Send to"), h("div", { class: "picks" }, rows)),
  ];
  return new Promise((resolve) => {
    const dialog = showFormDialog("Share", "Send", fields, () =>
      resolve(chats[dialog.querySelector(":checked").value]),
    );
    dialog.addEventListener("close", () => resolve(null));
  });
}

function showFormDialog(title, buttonLabel, fields, done) {
  const dialog = h("dialog", { class: "dialog", "aria-label": title });
  const cancel = h(
    "button",
    { type: "button", class: "plain", on: { click: () => dialog.close() } },
    "Cancel",
  );
  const send = (event) => {
    event.preventDefault();
    dialog.close();
    done();
  };
  dialog.append(
    h(
      "form",
      { method: "dialog", on: { submit: send } },
      h("h2", {}, title),
      fields,
      h("div", { class: "dialog-foot" }, cancel, h("button", { class: "primary" }, buttonLabel)),
    ),
  );
  return showDialog(dialog);
}

function showDialog(dialog) {
  dialog.addEventListener("close", () => dialog.remove());
  dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
  document.body.append(dialog);
  // The browser would give the focus back to a Mini App when the dialog closes, which an app cannot rely on.
  if (document.activeElement instanceof HTMLIFrameElement) document.activeElement.blur();
  dialog.showModal();
  return dialog;
}
