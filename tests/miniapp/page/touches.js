// Runs before the page. Records what each tap causes, and lets a test hold back the page's requests.
window.probe = {
  taps: [],
  pendingRequests: 0,
  gate: Promise.resolve(),
  release: () => {},

  hold() {
    probe.gate = new Promise((resolve) => {
      probe.release = resolve;
    });
  },

  isIdle: () => probe.pendingRequests === 0 && !document.querySelector(".placeholder, #app[data-busy]"),

  sheet: () => document.querySelector("dialog[open] .sheet")?.dataset.sheet,

  /** The controls that a finger can reach now, by a name that is the same for each player and game. */
  controls() {
    const scope = document.querySelector("dialog[open]") ?? document.querySelector("#app");
    const place = probe.sheet() ?? scope.dataset.screen;
    const found = new Map(scope.localName === "dialog" ? [[`${place}: backdrop`, scope]] : []);
    for (const control of scope.querySelectorAll("button, summary, a")) {
      if (!control.checkVisibility({ visibilityProperty: true })) continue;
      const label = control.getAttribute("aria-label") ?? (control.querySelector("b") ?? control).textContent;
      const kind = [".key", ".slot", ".row", "summary"].find((each) => control.matches(each));
      const name = `${place}: ${kind ?? label}${control.closest(".banner") ? " (banner)" : ""}`;
      const key = name.replace(/ \d+|[\u2068\u2069]/g, "");
      if (!found.has(key)) found.set(key, control);
    }
    return found;
  },

  /** Scroll to a control, and return the point to tap. Return null while it is missing, inactive or covered. */
  locate(name) {
    const control = probe.controls().get(name);
    if (!control || control.matches("[data-guarded][aria-disabled]")) return null;
    if (control.localName === "dialog") return { x: innerWidth - 30, y: 12 }; // this is over the Menu button
    control.scrollIntoView({ block: "nearest" });
    const { left, top, width, height } = control.getBoundingClientRect();
    const [x, y] = [left + width / 2, top + height / 2];
    return control.contains(document.elementFromPoint(x, y)) ? { x, y } : null;
  },
};

{
  // `event` is set until the microtasks of a listener have run, so it separates a tap's effects from those of timers
  // and responses.
  const record = (effect) =>
    ["click", "submit"].includes(window.event?.type) && probe.taps.at(-1).effects.push(effect);

  addEventListener("click", ({ timeStamp }) => probe.taps.push({ at: timeStamp, effects: [] }), true);
  new MutationObserver(() => record("render")).observe(document, {
    subtree: true,
    childList: true,
    attributes: true,
  });

  fromApp.push = ({ eventType }) => record(eventType);

  const send = window.fetch;
  window.fetch = async (path, options) => {
    if (String(path).includes("api/events")) return send(path, options);
    record(`${options?.method} ${path}`);
    probe.pendingRequests++;
    try {
      await probe.gate;
      const response = await send(path, options);
      await response.clone().arrayBuffer();
      return response;
    } finally {
      setTimeout(() => probe.pendingRequests--);
    }
  };
}
