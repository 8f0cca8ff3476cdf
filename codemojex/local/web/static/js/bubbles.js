// Renders one message: its bubble, keyboard, reactions and menu button.

import { h, icon, moveFocus } from "./dom.js";
import { renderText } from "./entities.js";
import { avatar, bytes, clusters, emojiSize, time, tone } from "./formatting.js";

/**
 * Build the row element for a message.
 *
 * `view` holds the `store`, the `chat` and whether it is a `group`. `handlers` has `link`, `command`,
 * `press`, `copy`, `ask`, `app`, `jump`, `react` and `menu`.
 */
export function bubble(message, view, handlers) {
  if (message.service)
    return h(
      "div",
      { class: "service", data: { id: message.id } },
      h("span", { dir: "auto" }, message.service),
    );
  const mine = message.from === view.store.me;
  const bot = message.from === view.store.bot.id;
  const size = message.dice
    ? "huge"
    : message.keyboard.length || message.reply
      ? ""
      : emojiSize(message.text);
  // As in Telegram, a message with buttons gets no "edited" label, because bots edit such messages constantly.
  const edited = message.edited && message.keyboard.length === 0;
  const classes = ["row", mine ? "mine" : "theirs", size, edited ? "edited-one" : ""];
  const row = h("div", { class: classes.filter(Boolean).join(" "), data: { id: message.id } });
  if (view.group && !mine)
    row.append(h("span", { class: "beside" }, avatar(message.from, message.name, { bot, size: "small" })));
  const article = h(
    "article",
    {
      class: "bubble",
      on: { contextmenu: (event) => handlers.menu(event, message), click: () => row.classList.toggle("open") },
    },
    senderName(message, { mine, bot, group: view.group }),
    message.forwarded &&
      h("p", { class: "forwarded" }, icon("forward"), "Forwarded from ", h("bdi", {}, message.forwarded)),
    message.via && h("p", { class: "forwarded" }, `via ${message.via}`),
    message.reply && quote(message.reply, handlers),
    message.document && fileAttachment(message.document),
    message.photo && picture(message),
    messageText(message, handlers),
    timestamp(message, edited),
  );
  row.append(
    h(
      "div",
      { class: "stack" },
      h("div", { class: "line" }, article, menuButton(message, handlers)),
      message.effect && h("span", { class: "effect", "aria-hidden": "true" }, message.effect),
      message.reactions.length > 0 && reactions(message, view, handlers),
      message.keyboard.length > 0 && keyboard(message, view, handlers),
    ),
  );
  return row;
}

function senderName(message, { mine, bot, group }) {
  // The name is visible only on other people's group messages, but screen readers always need it.
  const visible = group && !mine;
  return h(
    "p",
    { class: visible ? "who" : "who sr", data: { tone: bot ? "bot" : tone(message.from) } },
    h("bdi", {}, message.name || "?"),
    bot && visible ? h("span", { class: "tag" }, "bot") : null,
    visible ? null : ":",
  );
}

function messageText(message, handlers) {
  if (message.dice)
    return h("p", { class: "text", title: `Rolled ${message.dice.value}` }, message.dice.emoji);
  if (!message.text) return null;
  return h("div", { class: "text", dir: "auto" }, renderText(message.text, message.entities, handlers));
}

function timestamp(message, edited) {
  return h(
    "p",
    { class: "meta" },
    edited && h("span", { class: "edited" }, "edited "),
    h("time", { datetime: new Date(message.date * 1000).toISOString() }, time(message.date)),
  );
}

function quote(reply, handlers) {
  return h(
    "button",
    {
      type: "button",
      class: "quote",
      "aria-label": `In reply to ${reply.name}: ${reply.text}`,
      on: { click: () => handlers.jump(reply.id) },
    },
    h("bdi", { class: "quote-who" }, reply.name),
    h("span", { class: "quote-text", dir: "auto" }, reply.text),
  );
}

function fileAttachment(document) {
  const children = [
    h("span", { class: "file-icon" }, icon("file")),
    h(
      "span",
      { class: "file-names" },
      h("bdi", { class: "file-name" }, document.name),
      h("span", { class: "file-size" }, document.here ? bytes(document.bytes) : "no longer available"),
    ),
  ];
  if (!document.here) return h("span", { class: "file" }, children);
  const href = `files/${encodeURIComponent(document.id)}`;
  return h(
    "a",
    { class: "file", href, download: document.name, "aria-label": `Download ${document.name}` },
    children,
  );
}

/** Build the element for a photo. Its alt text refers to the caption, if there is one. */
function picture({ photo, text }) {
  if (!photo.here) return h("p", { class: "text" }, "This picture is no longer available");
  const { id, width, height } = photo;
  const image = h("img", {
    class: "picture",
    src: `files/${encodeURIComponent(id)}`,
    width,
    height,
    alt: text ? "Picture, described in the caption" : "Picture",
  });
  if (!photo.hidden) return image;
  const cover = h("button", { type: "button", class: "covered", "aria-label": "Hidden picture; press to show" }, image);
  cover.addEventListener("click", () => cover.replaceWith(image));
  return cover;
}

function menuButton(message, handlers) {
  return h(
    "button",
    {
      type: "button",
      class: "more",
      "aria-label": "Message actions",
      "aria-haspopup": "menu",
      on: { click: (event) => handlers.menu(event, message) },
    },
    icon("more"),
  );
}

function reactions(message, view, handlers) {
  const nameOf = (id) =>
    id === view.store.bot.id ? view.store.bot.name : (view.store.people.get(id)?.name ?? "someone");
  return h(
    "div",
    { class: "reactions" },
    message.reactions.map(({ emoji, by }) => {
      const names = by.map(nameOf).join(", ");
      return h(
        "button",
        {
          type: "button",
          class: "reaction",
          title: names,
          "aria-label": `${emoji} from ${names}`,
          "aria-pressed": String(by.includes(view.store.me)),
          on: { click: () => handlers.react(message, emoji) },
        },
        h("span", { "aria-hidden": "true" }, emoji),
        h(
          "span",
          { class: "count", "aria-hidden": "true" },
          by.length > 1 ? by.length : nameOf(by[0]).slice(0, 12),
        ),
      );
    }),
  );
}

function keyboard(message, view, handlers) {
  const box = h("div", { class: "keys", role: "group", "aria-label": "Buttons" });
  message.keyboard.forEach((buttons, row) => {
    const cells = buttons.map((button, column) => keyboardButton(message, button, `${row}/${column}`, view, handlers));
    box.append(h("div", { class: "keys-row" }, cells));
  });
  box.addEventListener("keydown", (event) => onKeyboardArrow(event, box));
  return box;
}

function keyboardButton(message, button, place, view, handlers) {
  const attributes = {
    class: `key ${clusters(button.label).length === 1 ? "picture" : ""}`.trim(),
    data: { place, ...(button.style && { style: button.style }) },
  };
  if (button.url) {
    const follow = (event) => handlers.link(new URL(button.url), event.currentTarget) && event.preventDefault();
    return h(
      "a",
      {
        ...attributes,
        href: button.url,
        target: "_blank",
        rel: "noopener noreferrer",
        on: { click: follow },
      },
      button.label,
    );
  }
  const onClick =
    (button.copy && (() => handlers.copy(button.copy))) ||
    (button.app && (() => handlers.app({ message: message.id, button: button.label }))) ||
    ("ask" in button && ((event) => handlers.ask(event.currentTarget, button.ask, button.here)));
  if (onClick) return h("button", { ...attributes, type: "button", on: { click: onClick } }, button.label);
  const name = view.store.symbols.names[button.label];
  const isPending = view.store.isPending(view.chat.id, message.id, button.data);
  return h(
    "button",
    {
      ...attributes,
      type: "button",
      title: name,
      "aria-label": name && `${name} ${button.label}`,
      "aria-busy": isPending && "true",
      on: { click: () => handlers.press(message, button.data) },
    },
    button.label,
  );
}

/** Handle arrow keys in an inline keyboard: left and right step through all buttons, up and down change rows. */
function onKeyboardArrow(event, box) {
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  const focused = document.activeElement;
  if (!step) return moveFocus(event, [...box.querySelectorAll(".key")]);
  const [row, column] = (focused.dataset.place ?? "0/0").split("/").map(Number);
  const next = box.children[row + step];
  if (next) next.children[Math.min(column, next.children.length - 1)].focus();
  event.preventDefault();
  return true;
}
