// Renders a message's text and entities as DOM nodes. Offsets count UTF-16 units, as JavaScript strings do.

import { h } from "./dom.js";
import { time as clock } from "./formatting.js";

const TAG_BY_ENTITY_TYPE = {
  bold: "strong",
  italic: "em",
  underline: "u",
  strikethrough: "s",
  pre: "pre",
  blockquote: "blockquote",
};
const BARE_LINK = /(?:https?:\/\/|t\.me\/)[^\s<>"]+[^\s<>".,;:!?)\]]/gu;
// As in Telegram, a collapsed quote shows this many lines. Shorter quotes are not collapsible.
const COLLAPSED_LINES = 3;
const CHARS_PER_LINE = 48;
const BLOCK_TYPES = new Set(["blockquote", "expandable_blockquote", "pre"]);
const NO_AUTOLINK_TYPES = new Set(["code", "pre", "url", "text_link", "email", "mention"]);

/**
 * Return the text as an array of nodes.
 *
 * On a click, `handlers.link(url)` returns whether it handled the link itself, `handlers.command(text)` sends a
 * command's first word, and `handlers.copy(text)` copies code.
 */
export function renderText(text, entities, handlers) {
  const ordered = [...entities, ...bareLinks(text, entities)]
    .filter((each) => each.length > 0 && each.offset >= 0 && each.offset < text.length)
    .sort((one, other) => one.offset - other.offset || other.length - one.length);
  const queue = [...ordered];
  return renderRange(0, text.length);

  function renderRange(begin, end) {
    const nodes = [];
    let at = begin;
    while (queue.length && queue[0].offset < end) {
      const entity = queue.shift();
      // An entity that overlaps another is cut off where the outer one ends.
      const from = Math.max(entity.offset, at);
      const to = Math.min(entity.offset + entity.length, end);
      if (to <= from) continue;
      if (from > at) nodes.push(document.createTextNode(text.slice(at, from)));
      nodes.push(entityElement(entity, text.slice(from, to), renderRange(from, to), handlers));
      // A block element already breaks the line, so skip the newline after it.
      at = BLOCK_TYPES.has(entity.type) && to < end && text[to] === "\n" ? to + 1 : to;
    }
    if (end > at) nodes.push(document.createTextNode(text.slice(at, end)));
    return nodes;
  }
}

/** Detect URLs that have no entity, as Telegram clients do. */
function bareLinks(text, entities) {
  const excluded = entities.filter((each) => NO_AUTOLINK_TYPES.has(each.type));
  return [...text.matchAll(BARE_LINK)]
    .map((match) => ({ type: "url", offset: match.index, length: match[0].length }))
    .filter(
      (link) =>
        !excluded.some(
          (each) => each.offset < link.offset + link.length && link.offset < each.offset + each.length,
        ),
    );
}

function entityElement(entity, content, children, handlers) {
  switch (entity.type) {
    case "text_link":
      return anchor(entity.url ?? "", children, handlers);
    case "url":
      return anchor(content, children, handlers);
    case "bot_command":
      return h(
        "button",
        { type: "button", class: "command", on: { click: () => handlers.command(content) } },
        children,
      );
    case "code":
      return h("code", { title: "Click to copy", on: { click: () => handlers.copy(content) } }, children);
    case "spoiler":
      return spoiler(children);
    case "expandable_blockquote":
      return collapsibleQuote(content, children);
    case "date_time":
      return time(entity, children);
    case "text_mention":
    case "mention":
    case "hashtag":
      return h("span", { class: "mention" }, children);
    default:
      return h(Object.hasOwn(TAG_BY_ENTITY_TYPE, entity.type) ? TAG_BY_ENTITY_TYPE[entity.type] : "span", {}, children);
  }
}

/** Build a link. Anything other than an http or https URL is shown as plain text. */
function anchor(address, children, handlers) {
  const url = webAddress(address);
  if (!url) return h("span", {}, children);
  const follow = (event) => handlers.link(url, event.currentTarget) && event.preventDefault();
  return h(
    "a",
    { href: url.href, target: "_blank", rel: "noopener noreferrer", title: url.href, on: { click: follow } },
    children,
  );
}

/** Parse an address as a URL. Return null unless its scheme is http or https. */
export function webAddress(address) {
  try {
    const url = new URL(/^[a-z][a-z0-9+.-]*:/iu.test(address) ? address : `https://${address}`);
    return url.protocol === "https:" || url.protocol === "http:" ? url : null;
  } catch {
    return null;
  }
}

/** Build a quote that shows only its first lines until it is expanded. */
function collapsibleQuote(content, children) {
  const lines = content
    .split("\n")
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / CHARS_PER_LINE)), 0);
  if (lines <= COLLAPSED_LINES) return h("blockquote", {}, children);
  const inside = h("span", { class: "folded" }, children);
  const button = h("button", { type: "button", class: "unfold", "aria-expanded": "false" }, "Show all");
  button.addEventListener("click", () => {
    const open = !inside.classList.toggle("folded");
    button.setAttribute("aria-expanded", String(open));
    button.textContent = open ? "Show less" : "Show all";
  });
  return h("blockquote", {}, inside, button);
}

/** Build a date_time entity. A time of day is shown in the reader's time zone; other formats keep the bot's text. */
function time(entity, children) {
  const at = new Date(entity.unix_time * 1000);
  const shown = entity.date_time_format === "t" ? [document.createTextNode(clock(entity.unix_time))] : children;
  return h("time", { datetime: at.toISOString(), title: at.toLocaleString() }, shown);
}

function spoiler(children) {
  const cover = h(
    "span",
    { class: "spoiler", role: "button", tabindex: "0", "aria-label": "Hidden text; press to show" },
    children,
  );
  const show = () => {
    cover.classList.add("shown");
    for (const name of ["role", "tabindex", "aria-label"]) cover.removeAttribute(name);
  };
  cover.addEventListener("click", show);
  cover.addEventListener("keydown", (event) => (event.key === "Enter" || event.key === " ") && show());
  return cover;
}
