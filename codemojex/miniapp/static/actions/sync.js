/** Keep the open game, the room and the session in sync with the server. */

import { isolate, t } from "../i18n.js";
import { furthest, scored } from "../logic/snapshots.js";
import { request } from "../net/api.js";
import { isServerSlow } from "../net/load.js";
import { openStream } from "../net/stream.js";
import { load, save } from "../platform/storage.js";
import { haptic } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { announce, reducedMotion } from "../ui/effects.js";
import { describeGuess, describeHint, isVictory } from "../wording.js";
import { adoptSession, forget } from "./account.js";
import { loadReview, loadStats } from "./ending.js";
import { call, explain, isMaintenance, reportIfFatal, toast } from "./feedback.js";
import { loadFriends } from "./friends.js";
import { isSending } from "./guesses.js";
import { lockHints, openNotebook, receiveNotes } from "./notebook.js";

/** @import { Game, Room, Session } from "../types.js" */

const FINAL_ROW_MS = 1200; // how long the last result stays on the board before the ending replaces it
const RESULT_MS = 3000; // how long the ending of a shared game stays before the next game replaces it
const NOTICEABLE_OUTAGE_MS = 3000;
const LONG_OUTAGE_MS = 12_000;

/** @type {number[]} */
let outageTimers = [];
let closeStream = () => {};
let latestRefresh = 0;
/** Resolves once the player has had time to read the latest ending. */
let resultRead = Promise.resolve();

/** @type {(ms: number) => Promise<void>} */
const delay = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Show a game.
 * @param {Game} game
 */
export function open(game) {
  update({ sheet: null, problem: null, toast: null });
  if (game.id === state.game?.id) {
    receive(game);
  } else {
    update({ game, stats: null, review: null, reminder: null, celebrating: false, onlyMine: false });
    openNotebook(game);
    connect();
    if (game.ending) {
      resultRead = delay(RESULT_MS);
      loadEnding(game);
    } else if (game.day && !state.session?.learning) {
      loadFriends();
    }
  }
  update({ screen: state.game?.ending ? "ending" : "board" });
}

/** Replace the stream with a new one for the open game. */
export function connect() {
  closeStream();
  closeStream = openStream(state.game ? `api/events?game=${state.game.id}` : "api/events", {
    onEvent(name, data) {
      // If the player's data was deleted while the page was disconnected, the new stream does not report it. Read the
      // session again to find out.
      if (state.connection !== "online") refreshSession(false);
      update({ connection: "online" });
      if (name === "game") {
        receive(/** @type {Game} */ (data));
        receiveNotes(/** @type {Game} */ (data));
      }
      if (name === "room") receiveRoom(/** @type {Room | null} */ (data));
    },
    onError(error) {
      if (reportIfFatal(error)) return closeStream();
      if (error.reason === "not_your_game" && state.game?.kind === "room") return loseRace();
      if (error.transient) return update({ connection: isMaintenance(error) ? "maintenance" : "offline" });
      update({ game: null, sheet: null, problem: { kind: "gone", detail: explain(error) } });
      // The game may be gone because the player's data was deleted.
      refreshSession(false);
    },
  });
}

/** Replace the race of a room that the player is no longer in with the lobby. The new stream reports any other room. */
function loseRace() {
  setRoom(null);
  forgetRace();
  update({ sheet: null });
}

/** Stop following the race of a room that the player has left, because a former member may not see it. */
export function forgetRace() {
  if (state.game?.kind !== "room") return;
  update({ game: null, screen: "room" });
  connect();
}

/** Measure an outage; call this after each update. A guess whose request hangs counts, although nothing has failed. */
export function trackOutage() {
  const isStalled = state.connection !== "online" || (state.game !== null && isSending(state.game));
  if (isStalled && outageTimers.length === 0) {
    outageTimers = [
      setTimeout(() => update({ outage: "noticeable" }), NOTICEABLE_OUTAGE_MS),
      setTimeout(() => update({ outage: "long" }), LONG_OUTAGE_MS),
    ];
  } else if (!isStalled) {
    for (const timer of outageTimers.splice(0)) clearTimeout(timer);
    if (state.outage) update({ outage: null });
  }
}

/**
 * Apply a snapshot of the open game. Snapshots of other games are ignored.
 * @param {Game} snapshot
 */
export function receive(snapshot) {
  const before = state.game;
  if (before?.id !== snapshot.id) return;
  const game = furthest(before, snapshot);
  update({ game });
  if (game.hint_positions.join() !== before.hint_positions.join()) showHint(game, before);

  const known = new Set(scored(before).map(({ id }) => id));
  const results = scored(game).filter(({ id }) => !known.has(id));
  for (const guess of results) {
    announce(
      `${describeGuess(guess, game)} ${game.ending ? "" : t("guesses-left", { n: game.limit - guess.number })}`,
    );
  }
  if (game.ending && !before.ending) finish(game, results.length > 0);
  else if (results.length > 0) haptic("light");
}

/**
 * Lock and describe a new hint. Its sheet closes, because its button would now take the next hint.
 * @param {Game} game
 * @param {Game} before
 */
function showHint(game, before) {
  const index = game.hint_positions.findIndex((spot, at) => spot !== before.hint_positions[at]);
  lockHints(game, index);
  if (state.sheet === "hint") update({ sheet: null });
  haptic("success");
  toast(
    game.hints
      .slice(index)
      .map((symbol) => describeHint(game, symbol))
      .join(" "),
  );
}

/**
 * @param {Game} game
 * @param {boolean} showFinalRow
 */
function finish(game, showFinalRow) {
  const won = game.ending !== null && isVictory(game.ending);
  const replaced = game.ending?.reason === "replaced" || state.sheet === "replace";
  if (!replaced) haptic(won ? "success" : "warning");
  if (state.sheet === "hint" || state.sheet === "give-up" || state.sheet === "menu") update({ sheet: null });
  loadEnding(game);
  refreshSession(replaced);

  // Pause before showing the ending screen, so that the player sees the last result. The pause also gives a replacement
  // game time to arrive.
  const pauseMs = showFinalRow || replaced ? FINAL_ROW_MS / (reducedMotion.matches ? 3 : 1) : 0;
  setTimeout(() => {
    if (state.game?.id !== game.id || state.screen !== "board") return;
    update({ screen: "ending", celebrating: won, tips: state.tips && game.guesses.length === 0 });
  }, pauseMs);
  resultRead = delay(pauseMs + RESULT_MS);
}

/**
 * Switch to a game that was started elsewhere. If it is the next game of the room or group on the screen, first show
 * how the previous one ended, which a page that was offline does not know yet.
 * @param {Game} next
 */
async function followGame(next) {
  const shown = state.game;
  if (shown?.kind === next.kind && ["room", "group"].includes(next.kind) && state.screen !== "room") {
    if (!shown.ending) await reloadGame(shown.id);
    await resultRead;
    if (state.game?.id !== shown.id) return;
  }
  open(next);
}

/**
 * Ask for a snapshot instead of waiting for the stream. A failure is ignored, because the stream reports it.
 * @param {number} id
 */
export function reloadGame(id) {
  return request("GET", `api/games/${id}`).then(
    ({ game }) => receive(game),
    () => {},
  );
}

/** @param {Game} game */
function loadEnding(game) {
  loadStats();
  if (game.kind === "daily" || game.kind === "room" || game.rival) {
    // An earlier list lacks this game's result and players.
    update({ friends: null });
    loadFriends();
  }
  // A review costs the server far more than a whole game, so it is loaded automatically only for new players,
  // and only while the server has time for it.
  if (game.ending?.can_review && state.session?.learning && !isServerSlow()) loadReview();
}

/**
 * Record the player's room, and tell them if they are no longer in one. Starting a challenge takes a player out of
 * their room, and so can its owner, even while the app is closed.
 * @param {Room | null} room
 */
export function setRoom(room) {
  const lastCode = load("room", "");
  if (room || lastCode) save("room", room?.code ?? "");
  update({ room });
  if (room) return update({ formerRoom: null });
  if (!lastCode || state.sheet === "leave") return;
  update({ formerRoom: lastCode });
  announce(t("room-left", { code: lastCode }));
}

/** @param {Room | null} room */
function receiveRoom(room) {
  const before = state.room;
  setRoom(room);
  if (!room || room.code !== before?.code) return;
  const earlierNames = before.members.map(({ name }) => name); // two members can have the same name
  for (const { name } of room.members) {
    if (earlierNames.includes(name)) earlierNames.splice(earlierNames.indexOf(name), 1);
    else announce(t("room-joined", { name: isolate(name) }));
  }
  if (room.game_id === null || room.game_id === before.game_id || room.game_id === state.game?.id) return;
  announce(t("race-started"));
  // Open the room's new game, unless the player is in the middle of another game. That player sees a banner instead.
  const isWaiting = () => state.screen === "room" || state.game?.kind === "room";
  if (!isWaiting()) return;
  call("GET", `api/games/${room.game_id}`).then(
    ({ game }) => {
      if (isWaiting()) followGame(game);
    },
    () => {},
  );
}

/**
 * Read the session again. A failure is ignored, because the stream reports it.
 * @param {boolean} follow Whether to switch to a game that has been started in chat since the last read.
 */
export async function refreshSession(follow) {
  const refresh = ++latestRefresh;
  const viewing = state.game?.id;
  /** @type {Session | null} */
  const session = await request("GET", "api/session").catch(() => null);
  if (!session || refresh !== latestRefresh) return;
  const registeredAt = state.session?.registered_at;
  if (registeredAt && registeredAt !== session.registered_at) return forget();
  if (session.registered_at) adoptSession(session);
  const { game } = session;
  const started = game && !game.ending && game.id !== state.session?.game?.id && game.id !== viewing;
  update({ session });
  if (follow && started && viewing === state.game?.id && !state.busy) followGame(game);
}

/**
 * Record the player's current game in the session, and ignore any session request that began before the game started.
 * @param {Game} game
 */
export function setCurrentGame(game) {
  latestRefresh++;
  if (state.session) update({ session: { ...state.session, game } });
}
