/** Load the daily's results among friends, and add, invite and remove friends. */

import { isolate, t } from "../i18n.js";
import { haptic, share } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { call, command, toast } from "./feedback.js";

/** @import { Contact, Friends } from "../types.js" */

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
 * Offer to compare with the sender of a link. If the link is invalid or the request fails, there is no offer.
 * @param {string} token
 */
export async function loadInviter(token) {
  const sender = await call("GET", `api/friend-links/${encodeURIComponent(token)}`).catch(() => null);
  if (sender?.name) update({ inviter: { token, name: sender.name } });
  else if (sender?.valid === false) toast(t("friend-unavailable"));
}

/** @param {{ token: string } | { key: string } | { game_id: number }} player */
export function compareWith(player) {
  return command(async () => {
    /** @type {{ status: string, name: string | null, friends: Friends }} */
    const { status, name, friends } = await call("POST", "api/friends", player);
    const values = { name: isolate(name ?? ""), limit: friends.limit };
    /** @type {Record<string, string>} */
    const messages = {
      friends: t("friend-added", values),
      requested: t("friend-requested", values),
      own_list_full: t("friend-own-list-full", values),
      other_list_full: t("friend-other-list-full", values),
    };
    setFriends(friends);
    // Keep the offer if the player can still accept it by removing a friend.
    if ("token" in player && status !== "own_list_full") update({ inviter: null });
    haptic(status === "friends" || status === "requested" ? "success" : "warning");
    toast(messages[status] ?? t("friend-unavailable"));
  });
}

/**
 * Remove a friend, or decline or withdraw a request.
 * @param {Contact} contact
 */
export function removeFriend({ key }) {
  return command(async () => {
    setFriends((await call("DELETE", `api/friends/${key}`)).friends);
    if (state.sheet === "remove-friend") update({ sheet: "friends" });
  });
}

export const inviteFriends = () => command(async () => share(await call("PUT", "api/friend-link")));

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
