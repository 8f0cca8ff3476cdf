/** Start the app: load the session and the translated messages, then open the first screen. */

import { isolate, setStrings, t } from "../i18n.js";
import { ApiError, commonHeaders, request } from "../net/api.js";
import { isLongLimit, retry, retryNow } from "../net/retry.js";
import { load, save, selectPlayer } from "../platform/storage.js";
import { initData, launchId } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { adoptSession, wasForgotten } from "./account.js";
import { call, command, explain, outageKind, reportIfFatal, toast } from "./feedback.js";
import { loadInviter } from "./friends.js";
import { enter } from "./games.js";
import { resumeSendingGuesses } from "./guesses.js";
import { confirmLeavingRace } from "./leaving.js";
import { resumeSavingNotes } from "./notebook.js";
import { enterRoom, showRoom } from "./room.js";
import { connect, open, setRoom } from "./sync.js";

/** @import { Session, Strings } from "../types.js" */

/** The language for messages until the session arrives. boot.js has chosen it, and downloaded its texts. */
const clientLanguage = document.documentElement.lang;

let requested = "";
let loading = Promise.resolve();
let launching = false;
let rememberedScreen = "";

export async function launch() {
  await loadStrings(clientLanguage);
  if (!initData) return update({ problem: { kind: "outside" } });
  launching = true;
  const start = new URLSearchParams(location.search).get("start");
  const query = start ? `?start=${encodeURIComponent(start)}` : "";
  try {
    /** @type {Session} */
    const session = await retry(() => request("GET", `api/session${query}`), showOutage);
    await applyLanguage(session.language);
    selectPlayer(session.player.id);
    adoptSession(session);
    update({ toast: null, session, tips: session.learning && load("tips", true) });
    update({ seenDuels: load("seenDuels", []), dismissedHintOffer: load("dismissedHintOffer", 0) });
    update({ seenRace: load("seenRace", 0) });
    if (wasForgotten(session)) return update({ problem: { kind: "forgotten" } });
    setRoom(session.room);
    resumeSavingNotes();
    resumeSendingGuesses();
    await retry(() => openFirstScreen(session), showOutage);
    update({ problem: null });
    if (!state.game) connect();
    loadInviter(session);
    // A daily's payload stays in the URL, so that the offer to compare survives a reload without local storage.
    if (start && session.launch?.kind !== "daily") removeStartPayload();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (reportIfFatal(error)) return;
    const badLink = state.session?.launch || error.reason === "no_such_group";
    update({ problem: { kind: badLink ? "link" : "gone", detail: explain(error) } });
  } finally {
    launching = false;
  }
}

/** Try again from an error screen. A reload could replace the page with a proxy's error page, which has no way on. */
export function retryLaunch() {
  toast(t("loading"));
  if (launching) retryNow();
  else if (state.screen === "loading") launch();
  else command(resumeAfterRefusal);
}

/** Return to the screen that a refusal has replaced, if the server now accepts the player. */
async function resumeAfterRefusal() {
  await call("GET", "api/session");
  update({ problem: null, toast: null });
  resumeSavingNotes();
  resumeSendingGuesses();
  connect();
}

/** @param {Session} session */
async function openFirstScreen({ launch: link, daily, game, room, group, registered_at: registeredAt }) {
  if (await reopenAfterReload()) return;
  if ((link?.kind === "game" || link?.kind === "rematch") && (await followGameLink(link))) return;
  if (link?.kind === "solo") await enter("POST", "api/games", { solo: true });
  else if (link?.kind === "challenge")
    await confirmLeavingRace((query) =>
      enter("POST", `api/challenges/${encodeURIComponent(link.code ?? "")}${query}`),
    );
  else if (link?.kind === "room") await enterRoom(link.code ?? "");
  else if (link?.kind === "daily" || daily.opens_first) await openDaily(daily);
  else if (group && game?.playing && !registeredAt) await enter("POST", "api/games", { group: true });
  else if (game) open(game);
  // In a group or a room, a new game would start the timer for other players too, so show the lobby instead.
  else if (group) update({ screen: "group" });
  else if (room) showRoom();
  else await enter("POST", "api/games", {});
}

/**
 * Open the daily. One that has just closed in the middle of the player's game comes first, to say why it ended.
 * @param {Session["daily"]} daily
 */
async function openDaily({ expired_game_id: id }) {
  if (!id || !(await openIfAvailable(id))) await enter("POST", "api/daily");
}

/**
 * Open the game or the rematch that a button asks for, and return whether a game was opened.
 * @param {NonNullable<Session["launch"]>} link
 */
async function followGameLink({ kind, code }) {
  if (kind === "game") return openIfAvailable(Number(code));
  const response = await confirmLeavingRace((query) =>
    enter("POST", `api/games/${code}/rematch${query}`),
  ).catch(ignoreRefusal);
  if (response?.game || state.sheet === "leave-race") return true;
  const isOpen = await openIfAvailable(Number(code));
  const rival = state.game?.rival;
  if (rival && response?.status === "pending") toast(t("rematch-pending", { name: isolate(rival.name) }));
  return isOpen;
}

/** Remove `?start=` from the URL, so that a reload does not repeat its action. */
function removeStartPayload() {
  const url = new URL(location.href);
  url.searchParams.delete("start");
  history.replaceState(history.state, "", url);
}

/** Record what the page shows, so that a reload returns to it. Call this after each update. */
export function rememberScreen() {
  const { game, screen } = state;
  const shown = `${screen} ${game?.id}`;
  if (shown === rememberedScreen || screen === "loading" || screen === "group") return;
  rememberedScreen = shown;
  save("viewing", { launchId, gameId: game?.id ?? 0, isLobby: screen === "room" });
}

/** Reopen the lobby or the game that was shown before a reload, even if it has ended. Return whether there was one. */
async function reopenAfterReload() {
  const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (
    performance.getEntriesByType("navigation")
  );
  const viewing = load("viewing", { launchId: "", gameId: 0, isLobby: false });
  const isReload = navigation?.type === "reload" && viewing.launchId === launchId;
  if (isReload && viewing.isLobby) {
    showRoom();
    return true;
  }
  const unanswered = state.session?.game || state.session?.launch ? 0 : state.outbox[0]?.gameId;
  const id = (isReload && viewing.gameId) || unanswered;
  return id ? openIfAvailable(id) : false;
}

/**
 * Open a game unless it is gone or was replaced, and return whether it was opened.
 * @param {number} id
 */
async function openIfAvailable(id) {
  const response = await request("GET", `api/games/${id}`).catch(ignoreRefusal);
  if (!response || response.game.ending?.reason === "replaced") return false;
  open(response.game);
  return true;
}

/** @param {unknown} error Thrown again, unless the server has refused the request permanently. */
function ignoreRefusal(error) {
  if (error instanceof ApiError && !error.transient) return null;
  throw error;
}

/** @param {string} language The language for the page and for the server's messages. */
export async function applyLanguage(language) {
  await loadStrings(language);
  commonHeaders["Accept-Language"] = language;
}

/**
 * Show an outage screen while the launch is being retried. Always returns true, so that the retries continue.
 * @param {ApiError} error
 * @param {number} failures
 */
function showOutage(error, failures) {
  const kind = outageKind(error);
  const hasKnownCause = ["busy", "maintenance", "unrecognized"].includes(kind) || isLongLimit(error);
  if (hasKnownCause || failures > 1) update({ problem: { kind, detail: error.message } });
  return true;
}

/**
 * Load the messages of a language. Loads finish in the order requested.
 * @param {string} language
 */
function loadStrings(language) {
  if (language === requested) return loading;
  requested = language;
  loading = loading.then(async () => {
    const strings = await fetchStrings(language);
    setStrings(strings);
    document.documentElement.lang = strings.language;
  });
  return loading;
}

/**
 * Fetch the messages of this version of the page. After an upgrade, the server has only those of its own version.
 * @param {string} language
 * @returns {Promise<Strings>}
 */
function fetchStrings(language) {
  /** @param {string} url */
  const get = (url) => retry(() => request("GET", url));
  const path = `texts/${language}.json`;
  return get(new URL(`../../${path}`, import.meta.url).href)
    .catch(() => get(path))
    .catch(() => get("texts/en.json"));
}
