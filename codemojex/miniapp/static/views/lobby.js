/** The lobby screens, shown before a game in a friends' room or before a group's first game. */

import { playInGroup, resume } from "../actions/games.js";
import { showSheet } from "../actions/navigation.js";
import { createRoom, invite, joinRoom, startRace } from "../actions/room.js";
import { isolate, levelName, t } from "../i18n.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { raceResult } from "../wording.js";
import { avatar, button, card, emoji, menuItem, screenTitle, segmented } from "./controls.js";

/** @import { Room } from "../types.js" */

export function groupLobby() {
  return [
    h(
      "div.notice",
      {},
      emoji("💬"),
      screenTitle(isolate(state.session?.group?.title ?? "")),
      h("p.muted", {}, t("group-about")),
    ),
    h("div.actions", {}, guarded(button("primary", t("start"), playInGroup))),
  ];
}

export function roomLobby() {
  return state.room ? inRoom(state.room) : withoutRoom();
}

function withoutRoom() {
  return [
    h(
      "div.scroll",
      {},
      h("div.hero", {}, emoji("🏁"), screenTitle(t("race-about")), h("p.muted", {}, t("room-about"))),
      guarded(button("primary", t("room-create"), createRoom)),
      joinForm(),
    ),
  ];
}

function joinForm() {
  /** @param {SubmitEvent} event */
  function onsubmit(event) {
    event.preventDefault();
    joinRoom(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("code")));
  }
  return card(
    t("room-have-code"),
    h(
      "form.join",
      { onsubmit },
      h("input", {
        name: "code",
        "aria-label": t("room-code"),
        placeholder: t("room-code"),
        autocomplete: "off",
        autocapitalize: "characters",
        spellcheck: false,
        enterkeyhint: "go",
      }),
      h("button.button.secondary", { type: "submit" }, t("room-join")),
    ),
  );
}

/** @param {Room} room */
function inRoom(room) {
  const race = room.game_id;
  const alone = room.members.length < 2;
  const levels = (state.session?.levels ?? []).map(({ name }) => ({ value: name, label: levelName(name) }));
  return [
    h(
      "div.scroll",
      {},
      h("div.hero", {}, h("p.muted", {}, t("room-code")), h("div.room-code", {}, screenTitle(room.code))),
      room.last_race && lastRace(room.last_race),
      card(
        t("players"),
        h("ul.members", {}, room.members.map(member)),
        alone && h("p.muted.small", {}, t("room-alone")),
      ),
      race === null &&
        card(
          t("level"),
          segmented(t("level"), levels, state.options.level, (level) => update({ options: { level } })),
        ),
      alone && joinForm(),
      button("quiet", t("room-leave"), () => showSheet("leave")),
    ),
    h(
      "div.actions.pair",
      {},
      button(alone ? "primary" : "secondary", t("room-invite"), () => invite(room), "share"),
      race === null
        ? guarded(button(alone ? "secondary" : "primary", t("start"), () => startRace(state.options.level)))
        : guarded(button("primary", t("race-join"), () => resume(race))),
    ),
  ];
}

/** @param {NonNullable<Room["last_race"]>} result */
function lastRace(result) {
  const { game_id: id, won } = result;
  const detail = raceResult(result);
  return h(
    "div.menu",
    {},
    menuItem({ symbol: won ? "🏆" : "🏁", title: t("race-last"), detail, onclick: () => resume(id) }),
  );
}

/** @param {Room["members"][number]} person */
function member({ name, you }) {
  return h("li", {}, avatar(name), h("b", {}, isolate(name)), you && h("small.muted", {}, t("you")));
}
