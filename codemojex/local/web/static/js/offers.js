// Inline mode: the bot's results for a message that starts with its username.

import { h } from "./dom.js";

const PAUSE_MS = 250;

export class Offers {
  /** `ask(text)` resolves to the results or null, `pick(query, result)` sends one, `start(payload)` presses Start. */
  constructor(box, { ask, pick, start }) {
    this.box = box;
    this.act = { ask, pick, start };
    this.typed = null;
  }

  /** Send the text after the bot's username as a query once typing pauses. For any other text, hide the results. */
  follow(username, text) {
    const begun = new RegExp(`^@${username}(?:\\s+([\\s\\S]*))?$`, "iu").exec(text);
    const typed = begun && (begun[1] ?? "").trim();
    if (typed === this.typed) return;
    this.typed = typed;
    clearTimeout(this.timer);
    if (typed === null) return this.#show([]);
    this.timer = setTimeout(() => this.#ask(typed), PAUSE_MS);
  }

  async #ask(typed) {
    const found = await this.act.ask(typed);
    if (typed !== this.typed || !found) return;
    const button = found.button && this.#entry(found.button.text, "", () => this.act.start(found.button.start));
    const results = found.results.map(({ id, title, description }) =>
      this.#entry(title, description, () => this.act.pick(found.query, id)),
    );
    const entries = [button, ...results].filter(Boolean);
    this.#show(entries.length ? entries : [h("p", { class: "offer-none" }, "Nothing on offer")]);
  }

  #entry(title, what, run) {
    return h(
      "button",
      { type: "button", class: "offer", on: { click: run } },
      h("span", { class: "offer-title", dir: "auto" }, title),
      what && h("span", { class: "offer-what", dir: "auto" }, what),
    );
  }

  #show(entries) {
    this.box.hidden = entries.length === 0;
    this.box.replaceChildren(...entries);
  }
}
