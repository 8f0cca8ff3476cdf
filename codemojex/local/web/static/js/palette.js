// The palette under the text box, with the emojis of the running game.

import { h } from "./dom.js";
import { clusters } from "./formatting.js";

const STORAGE_KEY = "codemojex.palette";

export class Palette {
  /** The button `opener` toggles `box`. `type(symbol)` is called with the chosen symbol. */
  constructor(box, opener, type) {
    this.box = box;
    this.opener = opener;
    this.type = type;
    this.symbols = "";
    opener.addEventListener("click", () => this.#show(box.hidden));
    this.#show(localStorage.getItem(STORAGE_KEY) === "open");
  }

  /** Show these symbols. `names` are their labels for screen readers. */
  setSymbols(symbols, names) {
    if (this.symbols === symbols.join(" ")) return;
    this.symbols = symbols.join(" ");
    this.box.replaceChildren(...symbols.map((symbol) => this.#key(symbol, names[symbol])));
  }

  /** Dim the symbols that the text already contains. */
  dim(text) {
    const used = new Set(clusters(text));
    for (const key of this.box.children) key.classList.toggle("used", used.has(key.textContent));
  }

  #key(symbol, name) {
    const on = { click: () => this.type(symbol) };
    return h(
      "button",
      { type: "button", class: "palette-key", title: name, "aria-label": name ?? symbol, on },
      symbol,
    );
  }

  #show(open) {
    this.box.hidden = !open;
    this.opener.setAttribute("aria-expanded", String(open));
    localStorage.setItem(STORAGE_KEY, open ? "open" : "shut");
  }
}
