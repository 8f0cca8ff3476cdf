// Changes a page in place to match a newer version. An element that both versions have stays the same element, so it
// keeps its focus, typed text, tick, scroll position and open state.

// These fields only say how much a button has counted. A form's other hidden fields say what it acts on.
const SUBJECT_FIELDS = "input[type=hidden]:not([name=until], [name=counted])";

/** Make `old` look like `fresh`, whose nodes it may take. */
export function patch(old, fresh) {
  const focused = document.activeElement;
  const path = pathOf(focused);
  patchNode(old, fresh);
  if (!focused.isConnected) {
    // The element may have moved to another part of the page.
    const twin = [...old.querySelectorAll(focused.localName)].find((each) => pathOf(each) === path);
    twin?.focus({ preventScroll: true });
  }
}

/** Return what a node stands for. A node is never reused for another, so a button keeps its meaning. */
function keyOf(node) {
  return `${node.nodeName} ${node instanceof Element ? identityOf(node) : ""}`;
}

function identityOf(element) {
  if (element.matches("tr, li, li > div")) {
    // A task's card is named by its first form, and not by the rows below that.
    const mark =
      element.querySelector("input[type=checkbox]") ??
      element.querySelector("form") ??
      element.querySelector("a");
    return mark ? identityOf(mark) : (element.querySelector("td")?.textContent ?? "");
  }
  switch (element.localName) {
    case "form": {
      const fields = [...element.querySelectorAll(SUBJECT_FIELDS)].map((field) => field.value);
      return JSON.stringify([element.getAttribute("action"), ...fields]);
    }
    case "a":
      return element.closest(".pager, .button") ? element.textContent : element.getAttribute("href");
    case "button":
      return element.value;
    case "input":
      return `${element.name} ${element.type === "checkbox" ? element.value : ""}`;
    case "section":
      return element.querySelector("h2")?.firstChild?.textContent ?? "";
    case "div":
      return element.popover ? element.querySelector("button").value : element.id || element.className;
    case "dt":
    case "dd":
      return element.parentElement.firstChild.textContent;
    default:
      return element.className;
  }
}

function pathOf(element) {
  return [element, element.closest("form"), element.closest("tr, li")].map((each) => each && keyOf(each)).join();
}

function patchNode(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old instanceof Text) {
    patchText(old, fresh.data);
  } else if (!isBeingConfirmed(old) && !fresh.hasAttribute("data-pending")) {
    patchAttributes(old, fresh);
    patchChildren(old, fresh);
  }
}

/** While a question is open, its words and the fields that its answer submits must stay as the user read them. */
function isBeingConfirmed(element) {
  if (element.matches("input[type=hidden]")) return Boolean(element.form?.querySelector(":popover-open"));
  return element.matches(":popover-open > :is(p, [name=do])");
}

function patchAttributes(old, fresh) {
  for (const name of old.getAttributeNames()) {
    if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
}

function patchChildren(parent, fresh) {
  const unused = new Map();
  for (const node of parent.childNodes) {
    const key = keyOf(node);
    unused.set(key, [...(unused.get(key) ?? []), node]);
  }
  const pairs = [...fresh.childNodes].map((node) => [unused.get(keyOf(node))?.shift(), node]);
  for (const node of [...unused.values()].flat()) node.remove();
  let next = parent.firstChild;
  for (const [old, node] of pairs) {
    if (old) patchNode(old, node);
    // Moving a node would take its focus or selection away, so the nodes before it move instead.
    while (old?.isConnected && next !== old && isInUse(old)) {
      next = next.nextSibling;
      next.previousSibling.remove();
    }
    if (old && old === next) next = next.nextSibling;
    else parent.insertBefore(old ?? node, next);
  }
}

function isInUse(node) {
  const { anchorNode, isCollapsed } = getSelection();
  return node.contains(document.activeElement) || (!isCollapsed && node.contains(anchorNode));
}

/** Replace a node's text. If words in it are selected, they stay selected wherever they are now. */
function patchText(node, text) {
  const range = getSelection().rangeCount ? getSelection().getRangeAt(0) : null;
  const [startsHere, endsHere] = [range?.startContainer === node, range?.endContainer === node];
  const from = startsHere ? range.startOffset : 0;
  const words = node.data.slice(from, endsHere ? range.endOffset : undefined);
  node.data = text;
  const foundAt = text.startsWith(words, from) ? from : text.indexOf(words);
  const start = foundAt < 0 ? Math.min(from, text.length) : foundAt;
  if (endsHere) range.setEnd(node, Math.min(start + words.length, text.length));
  if (startsHere) range.setStart(node, start);
}
