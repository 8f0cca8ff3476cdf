/** Load the daily's results among friends, add, invite and remove friends, and track the news from rivals. */

import { isolate, t } from "../i18n.js";
import { load, save } from "../platform/storage.js";
import { haptic, share } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { headToHead } from "../wording.js";
import { call, command, enqueue, toast } from "./feedback.js";
import { askForMessages } from "./messages.js";

/** @import { Contact, Friends, Session } from "../types.js" */

const DAY_MS = 86_400_000;

let latestRequest = 0;

export async function loadFriends() {
  const request = ++latestRequest;
  if (state.friends === "failed") update({ friends: null });
  const { game } = state;
  const query = game?.ending && (game.rival || game.kind === "room") ? `?game=${game.id}` : "";
  const { friends, opponents } = await call("GET", `api/friends${query}`).catch(() => ({
    friends: state.friends ?? "failed",
  }));
  if (request === latestRequest) update({ friends, opponents: opponents ?? state.opponents });
}

/**
 * Offer to compare with the sender of a link to the daily that was followed today or yesterday.
 * If the link is invalid or the request fails, there is no offer.
 * @param {Session} session
 */
export async function loadInviter({ launch, daily: { day } }) {
  const followed = launch?.kind === "daily" && launch.code;
  if (followed) save("invitation", { token: followed, day });
  const stored = load("invitation", { token: "", day });
  const token = followed || (Date.parse(day) - Date.parse(stored.day) <= DAY_MS && stored.token);
  if (!token) return;
  const sender = await call("GET", `api/friend-links/${encodeURIComponent(token)}`).catch(() => null);
  if (sender?.name) update({ inviter: { token, name: sender.name } });
  else if (followed && sender?.valid === false) toast(t("friend-unavailable"));
}

/** @param {{ token: string } | { key: string } | { game_id: number }} player */
export function compareWith(player) {
  return enqueue(async () => {
    /** @type {{ status: string, name: string | null, friends: Friends }} */
    const { status, name, friends } = await call("POST", "api/friends", player);
    const values = { name: isolate(name ?? ""), limit: friends.limit };
    const pair = friends.results.filter((each) => each.you || each.name === name);
    /** @type {Record<string, string>} */
    const messages = {
      friends: headToHead(pair) ?? t("friend-added", values),
      requested: t("friend-requested", values),
      own_list_full: t("friend-own-list-full", values),
      other_list_full: t("friend-other-list-full", values),
    };
    setFriends(friends);
    // Keep the offer if the player can still accept it by removing a friend.
    if ("token" in player && status !== "own_list_full") {
      update({ inviter: null });
      save("invitation", null);
    }
    const isAdded = status === "friends" || status === "requested";
    haptic(isAdded ? "success" : "warning");
    toast(messages[status] ?? t("friend-unavailable"));
    if (isAdded) askForMessages("compare");
  });
}

/**
 * Remove a friend, or decline or withdraw a request.
 * @param {Contact} contact
 */
export function removeFriend({ key }) {
  return enqueue(async () => {
    setFriends((await call("DELETE", `api/friends/${key}`)).friends);
    if (state.sheet === "remove-friend") update({ sheet: "friends" });
  });
}

export async function inviteFriends() {
  await askForMessages("invite");
  await command(async () => share(await call("PUT", "api/friend-link")));
}

export function replaceLink() {
  return command(async () => {
    await call("POST", "api/friend-link");
    update({ sheet: "friends" });
    toast(t("link-replaced"));
  });
}

/**
 * Show the list that a change returned, and ignore any request that began before the change.
 * @param {Friends} friends
 */
function setFriends(friends) {
  latestRequest++;
  update({ friends });
}

/** Return a rivalry in which it is the player's turn, or else one whose latest result they have not seen. */
export function rivalNews() {
  const rivals = state.session?.rivals ?? [];
  return (
    rivals.find(({ turn }) => turn === "yours") ??
    rivals.find(({ challenger, game_id: id }) => challenger && !state.seenDuels.includes(id))
  );
}

export function showRivals() {
  const seenDuels = state.session?.rivals.map(({ game_id: id }) => id) ?? [];
  save("seenDuels", seenDuels);
  update({ seenDuels, sheet: "rivals", toast: null });
}
