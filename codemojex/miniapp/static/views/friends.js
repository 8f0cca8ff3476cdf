/** The daily's results among friends, and the offers to compare with another player. */

import { compareWith, inviteFriends, loadFriends, removeFriend } from "../actions/friends.js";
import { showSheet } from "../actions/navigation.js";
import { isolate, t } from "../i18n.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { headToHead, winningGuessNumber } from "../wording.js";
import { avatar, button, card, emoji, iconButton, menuItem, whenLoaded } from "./controls.js";
import { playersChart } from "./daily.js";

/** @import { Contact, FriendResult, Friends, Game } from "../types.js" */

const ENDING_ROWS = 5;

/**
 * A button that agrees to compare with a player, and says what they will see.
 * @param {string} name
 * @param {Parameters<typeof compareWith>[0]} player
 */
export function compareOffer(name, player) {
  return guarded(
    h(
      "button.item.offer",
      { key: JSON.stringify(player), onclick: () => compareWith(player) },
      emoji("🤝"),
      h(
        "span.item-text",
        {},
        h("b", {}, t("compare", { name: isolate(name) })),
        h("small", {}, t("compare-about")),
      ),
    ),
  );
}

/**
 * The offers on an ending: to compare with a rival or the other players in a race.
 * @param {Game} game
 */
export function endingOffers({ id, kind, rival }) {
  const { friends } = state;
  if (!friends || friends === "failed") return [];
  /** @param {{ key: string | null }} player */
  const isOpponent = ({ key }) => key !== null && state.opponents.includes(key);
  if (rival) {
    const isAdded = [...friends.results, ...friends.sent].some(isOpponent);
    return isAdded ? [] : [compareOffer(rival.name, { game_id: id })];
  }
  return [...friends.received, ...friends.suggestions]
    .filter((each) => kind === "room" && isOpponent(each))
    .map(({ key, name }) => compareOffer(name, { key }));
}

/**
 * The cards that lead the daily's ending.
 * @param {Game} game
 */
export function friendsCards(game) {
  return whenLoaded(state.friends, loadFriends, (friends) => {
    const { day, results, received } = friends;
    if (day !== game.day) return [];
    const rows = results.filter(({ you }, index) => you || index < ENDING_ROWS);
    const open = () => showSheet("friends");
    return [
      results.length > 0
        ? card(verdict(results), resultList(rows), button("quiet", t("friends-all"), open))
        : !state.inviter &&
          card(
            game.ending?.won ? t("friends-none-title") : t("friends"),
            h("p.muted", {}, t("friends-none")),
          ),
      received.length > 0 &&
        menuItem({ symbol: "📨", title: t("friends-received"), fresh: true, onclick: open }),
      playersChart(friends, game.ending?.won ? winningGuessNumber(game) : null),
    ];
  });
}

export function friendsSheet() {
  const { inviter } = state;
  return whenLoaded(state.friends, loadFriends, (friends) => {
    const { results, received, suggestions, sent } = friends;
    const own = results.find(({ you }) => you);
    const invite = button("primary", t("friends-invite"), inviteFriends, "share");
    /** @param {Contact} contact */
    const compare = ({ key, name }) =>
      contactButton("secondary", t("compare-short"), name, () => compareWith({ key }));
    /** @param {Contact} contact */
    const dismiss = (contact) =>
      guarded(
        iconButton("close", t("request-dismiss", { name: isolate(contact.name) }), () =>
          removeFriend(contact),
        ),
      );
    return [
      inviter && compareOffer(inviter.name, { token: inviter.token }),
      contactCard(t("friends-received"), t("compare-about"), received, compare, dismiss),
      own && invite, // above the list, which can be long
      own
        ? card(verdict(results), resultList(results))
        : card(t("friends-none-title"), h("p.muted", {}, t("friends-none"))),
      !own && invite,
      contactCard(t("friends-suggestions"), t("compare-about"), suggestions, compare),
      contactCard(t("friends-sent"), null, sent, dismiss),
      playersChart(friends, own?.progress === "cracked" ? own.guesses : own && null),
      button("quiet", t("friends-manage"), () => showSheet("manage-friends")),
    ];
  });
}

export function manageFriendsSheet() {
  return whenLoaded(state.friends, loadFriends, ({ results, limit }) => {
    const contacts = results.flatMap(({ key, name }) => (key && name !== null ? [{ key, name }] : []));
    /** @param {Contact} contact */
    const remove = (contact) =>
      contactButton("danger", t("friend-remove"), contact.name, () =>
        update({ sheet: "remove-friend", friendToRemove: contact }),
      );
    return [
      h("p.muted", {}, t("link-about", { limit })),
      button("secondary", t("link-replace"), () => showSheet("replace-link")),
      contactCard(t("friends"), null, contacts, remove),
    ];
  });
}

/** @param {FriendResult[]} results */
function verdict(results) {
  const winner = headToHead(results);
  if (winner) return winner;
  const leaders = results.filter(({ leading }) => leading);
  const [leader] = leaders;
  if (!leader) return t("friends-today");
  if (!leaders.some(({ you }) => you)) {
    return leaders.length > 1 ? t("friends-today") : t("lead-friend", { name: isolate(leader.name ?? "") });
  }
  return leaders.length > 1 ? t("lead-shared") : t("lead-you");
}

/** @param {FriendResult[]} results */
function resultList(results) {
  return h("ol.people", {}, results.map(resultRow));
}

/** @param {FriendResult} result */
function resultRow({ key, name, you, progress, guesses, hints, leading, days_won: daysWon }) {
  const isCracked = progress === "cracked";
  const statuses = {
    cracked: t("guess-count", { n: guesses ?? 0 }),
    missed: t("duel-missed"),
    playing: t("friend-playing"),
    not_started: t("friend-not-started"),
  };
  return h(
    "li",
    { key: key ?? "you", class: [you && "you", leading && "leading"] },
    avatar(name ?? state.session?.player.name ?? ""),
    h(
      "span.item-text",
      {},
      h("b", {}, you ? t("you") : isolate(name ?? "")),
      daysWon > 0 && h("small", {}, t("days-won", { n: daysWon })),
    ),
    h(
      "span.outcome",
      {},
      h(isCracked ? "b" : "small", {}, statuses[progress]),
      isCracked && hints > 0 && h("small", {}, t("duel-hints", { n: hints })),
    ),
  );
}

/**
 * @param {string} title
 * @param {string | null} note
 * @param {Contact[]} contacts
 * @param {((contact: Contact) => import("../ui/dom.js").Child)[]} controls
 */
function contactCard(title, note, contacts, ...controls) {
  const rows = contacts.map((contact) =>
    h(
      "li",
      { key: contact.key },
      controls.length < 2 && avatar(contact.name),
      h("span.item-text", {}, h("b", {}, isolate(contact.name))),
      controls.map((control) => control(contact)),
    ),
  );
  return rows.length > 0 && card(title, note && h("p.muted.small", {}, note), h("ul.people", {}, rows));
}

/**
 * A button in a list of players. Screen readers also get the player's name, which tells the buttons apart.
 * @param {"secondary" | "danger"} style
 * @param {string} label
 * @param {string} name
 * @param {() => void} onclick
 */
function contactButton(style, label, name, onclick) {
  return guarded(h(`button.button.${style}`, { "aria-label": `${label}: ${isolate(name)}`, onclick }, label));
}
