/**
 * Describe elements with `h` and apply them with `patch`.
 *
 * Elements are updated in place, so focus, scroll positions and running animations survive a render. Strings
 * always become text nodes, so a player's name cannot become markup.
 */

/**
 * Attributes, plus `key` (identity among siblings), `vars` (CSS custom properties) and `on*` listeners.
 * `class` may be a list, whose falsy entries are dropped. `patch` leaves the children of an element with
 * `data-unmanaged` alone.
 * @typedef {Record<string, unknown>} Props
 */
/** @typedef {{ tag: string, props: Props, children: Child[] }} View */
/** @typedef {View | string | number | false | null | undefined} Child */

const SVG = "http://www.w3.org/2000/svg";

/** @type {WeakMap<Node, { key: string, props: Props }>} */
const rendered = new WeakMap();

/**
 * @param {string} tag A tag name, optionally followed by classes: "button.primary".
 * @param {Props} props
 * @param {(Child | Child[])[]} children
 * @returns {View}
 */
export function h(tag, props = {}, ...children) {
  const [name = "div", ...classes] = tag.split(".");
  const className = [...classes, props.class].flat().filter(Boolean).join(" ") || null;
  const defaults = name === "button" && { type: "button" };
  return { tag: name, props: { ...defaults, ...props, class: className }, children: children.flat() };
}

/**
 * Make the children of `parent` match `children`.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function patch(parent, children) {
  /** @type {Map<string | undefined, View | string>} */
  const wanted = new Map();
  children.forEach((child, index) => {
    if (child && typeof child === "object")
      wanted.set(`${child.tag} ${child.props.key ?? `#${index}`}`, child);
    else if (child || child === 0) wanted.set(`#${index}`, String(child));
  });

  // Remove stale nodes first. Otherwise kept elements would have to be moved past them, and a move loses the focus.
  const kept = new Map();
  for (const node of [...parent.childNodes]) {
    const key = rendered.get(node)?.key;
    if (wanted.has(key)) kept.set(key, node);
    else node.remove();
  }

  let next = parent.firstChild;
  for (const [key = "", child] of wanted) {
    const node = kept.get(key) ?? create(child);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
    if (typeof child === "string") {
      if (node.data !== child) node.data = child;
    } else {
      applyProps(node, rendered.get(node)?.props ?? {}, child.props);
      if (!child.props["data-unmanaged"]) patch(node, child.children);
    }
    rendered.set(node, { key, props: typeof child === "string" ? {} : child.props });
  }
}

/** @param {View | string} child */
function create(child) {
  if (typeof child === "string") return document.createTextNode(child);
  return ["svg", "path"].includes(child.tag)
    ? document.createElementNS(SVG, child.tag)
    : document.createElement(child.tag);
}

/**
 * @param {HTMLElement} element
 * @param {Props} before
 * @param {Props} after
 */
function applyProps(element, before, after) {
  for (const name of Object.keys({ ...before, ...after })) {
    const value = after[name];
    if (name === "key" || value === before[name]) continue;
    if (name === "vars") {
      for (const [key, each] of Object.entries(value ?? {}))
        element.style.setProperty(`--${key}`, String(each));
    } else if (name.startsWith("on")) {
      Reflect.set(element, name, value ?? null);
    } else if (value === null || value === undefined) {
      element.removeAttribute(name);
    } else {
      element.setAttribute(name, String(value));
    }
  }
}
