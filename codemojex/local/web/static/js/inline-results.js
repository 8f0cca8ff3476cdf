// Shows the bot's inline results while the user types a message that starts with the bot's @username.

import { h } from "./dom.js";

const DEBOUNCE_MS = 250;

export class InlineResults {
  /** `ask(text)` resolves to the results or null, `pick(query, result)` sends one, `start(payload)` presses Start. */
  constructor(box, { ask, pick, start }) {
    this.box = box;
    this.handlers = { ask, pick, start };
    this.queryText = null;
  }

  /** Send the text after the bot's @username as a query once typing pauses. Without that prefix, hide the results. */
  follow(username, text) {
    const match = new RegExp(`^@${username}(?:\\s+([\\s\\S]*))?$`, "iu").exec(text);
    const typed = match && (match[1] ?? "").trim();
    if (typed === this.queryText) return;
    this.queryText = typed;
    clearTimeout(this.timer);
    if (typed === null) return this.#show([]);
    this.timer = setTimeout(() => this.#ask(typed), DEBOUNCE_MS);
  }

  async #ask(typed) {
    const answer = await this.handlers.ask(typed);
    if (typed !== this.queryText || !answer) return;
    const button = answer.button && this.#entry(answer.button.text, "", () => this.handlers.start(answer.button.start));
    const results = answer.results.map(({ id, title, description }) =>
      this.#entry(title, description, () => this.handlers.pick(answer.query, id)),
    );
    const entries = [button, ...results].filter(Boolean);
    this.#show(entries.length ? entries : [h("p", { class: "offer-none" }, "No results")]);
  }

  #entry(title, description, run) {
    return h(
      "button",
      { type: "button", class: "offer", on: { click: run } },
      h("span", { class: "offer-title", dir: "auto" }, title),
      description && h("span", { class: "offer-what", dir: "auto" }, description),
    );
  }

  #show(entries) {
    this.box.hidden = entries.length === 0;
    this.box.replaceChildren(...entries);
  }
}
