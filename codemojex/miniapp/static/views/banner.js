/** A banner about something outside this screen that needs the player's attention. */

import { isInGroup, playInChat } from "../actions/chat.js";
import { rivalNews, showRivals } from "../actions/friends.js";
import { giveUp, resume } from "../actions/games.js";
import { isSending } from "../actions/guesses.js";
import { markRaceSeen } from "../actions/room.js";
import { t } from "../i18n.js";
import { close } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { raceResult } from "../wording.js";
import { button, iconButton } from "./controls.js";
import { rivalHeadline } from "./duel.js";
import { compareOffer } from "./friends.js";

export function banner() {
  const { game, inviter, room, screen, session } = state;
  if (state.outage) return outage();
  if (state.formerRoom) {
    return h(
      "div.banner",
      {},
      h("p", {}, t("room-left", { code: state.formerRoom })),
      iconButton("close", t("close"), () => update({ formerRoom: null })),
    );
  }
  if (!game || screen === "room") return null;
  const race = room?.game_id;
  if (race && race !== game.id && game.kind !== "group")
    return view(t("race-started"), t("race-join"), () => resume(race));
  if (game.vote && game.vote.votes > 0 && !game.ending) {
    const { votes, needed, voted } = game.vote;
    const tally = `${game.id} ${votes}`;
    if (state.dismissedVote === tally) return null;
    return h(
      "div.banner",
      {},
      h("p", {}, t("vote", { votes, needed })),
      !voted && game.guesses.length > 0 && guarded(button("quiet", t("give-up"), () => giveUp(game))),
      iconButton("close", t("close"), () => update({ dismissedVote: tally })),
    );
  }
  const last = room?.last_race;
  if (race === game.id && last && last.game_id > state.seenRace && game.guesses.length === 0) {
    return h(
      "div.banner",
      { key: "last-race" },
      h("p", {}, h("b", {}, `${t("race-last")}: `), raceResult(last)),
      guarded(button("quiet", t("rivals-open"), () => resume(last.game_id))),
      iconButton("close", t("close"), () => markRaceSeen(last.game_id)),
    );
  }
  if (inviter && game.kind === "daily" && screen === "board" && !state.offerDismissed) {
    return h(
      "div.banner.with-offer",
      { key: "offer", class: game.guesses.length > 0 && "mid-game" },
      compareOffer(inviter.name, { token: inviter.token }),
      iconButton("close", t("not-now"), () => update({ offerDismissed: true })),
    );
  }
  const other = session?.game;
  // Opening the app starts a solo game automatically, so do not offer to continue one that has no guesses.
  const untouched = other?.kind === "solo" && other.guesses.length === 0;
  if (screen === "ending" && other && other.id !== game.id && !other.ending && !untouched) {
    return view(t("other-game"), t("continue"), () => resume(other.id));
  }
  // Do not interrupt a game with news about a rival. During a game, only a dot in the header indicates the news.
  const idle = screen === "ending" || (["solo", "daily"].includes(game.kind) && game.guesses.length === 0);
  const news = idle && rivalNews();
  return news ? view(rivalHeadline(news), t("rivals-open"), showRivals) : null;
}

function outage() {
  const { connection, game } = state;
  const isClosed = connection === "maintenance"; // the chat is closed too
  const status = isClosed ? t("outage-maintenance") : t("outage-retrying");
  // Closing the app returns to the group, whose board shows the same game.
  const [label, onclick] = isInGroup() ? [t("back-to-chat"), close] : playInChat();
  return h(
    "div.banner.outage",
    { key: "outage", role: "alert" },
    h("p", {}, game && isSending(game) ? t("outage-guess-saved") : status),
    state.outage === "long" && !isClosed && button("quiet", label, onclick),
  );
}

/**
 * @param {string} text
 * @param {string} label
 * @param {() => void} onclick
 */
function view(text, label, onclick) {
  return h("div.banner", {}, h("p", {}, text), guarded(button("quiet", label, onclick)));
}
