// The command menu above the text box. It lists all of the bot's commands, or those that match the typed text.

import { h } from "./dom.js";

export class Commands {
  /** `pick(name)` is called with the chosen command. */
  constructor(list, text, pick) {
    this.list = list;
    this.text = text;
    this.pick = pick;
    this.all = [];
    this.markedIndex = -1;
  }

  get open() {
    return !this.list.hidden;
  }

  /** The name of the highlighted command without its slash, or null if none is highlighted. */
  get marked() {
    return this.open && this.markedIndex >= 0 ? this.list.children[this.markedIndex].dataset.name : null;
  }

  /** Show the commands that start with the typed text. Hide the list if the text is not a command. */
  filter(commands, typed) {
    const match = /^\/([a-z0-9_]*)$/iu.exec(typed);
    const matches = match ? commands.filter((command) => command.name.startsWith(match[1].toLowerCase())) : [];
    this.show(matches, matches.length ? 0 : -1);
  }

  show(commands, marked = -1) {
    this.list.hidden = commands.length === 0;
    this.text.setAttribute("aria-expanded", String(this.open));
    this.list.replaceChildren(...commands.map((command, index) => this.#option(command, index)));
    this.mark(marked);
  }

  hide() {
    this.show([]);
  }

  /** Highlight the next (1) or previous (-1) command. */
  step(delta) {
    const count = this.list.children.length;
    this.mark((this.markedIndex + delta + count) % count);
  }

  mark(index) {
    this.markedIndex = index;
    [...this.list.children].forEach((option, each) =>
      option.setAttribute("aria-selected", String(each === index)),
    );
    const option = this.list.children[index];
    if (option) {
      this.text.setAttribute("aria-activedescendant", option.id);
      option.scrollIntoView({ block: "nearest" });
    } else this.text.removeAttribute("aria-activedescendant");
  }

  #option(command, index) {
    const choose = (event) => {
      event.preventDefault(); // keep the focus in the text box
      this.pick(command.name);
    };
    return h(
      "li",
      {
        id: `command-${index}`,
        role: "option",
        class: "option",
        data: { name: command.name },
        on: { pointerdown: (event) => event.preventDefault(), click: choose },
      },
      h("span", { class: "option-name" }, `/${command.name}`),
      h("span", { class: "option-what", dir: "auto" }, command.what),
    );
  }
}
