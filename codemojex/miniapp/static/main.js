/** The entry point: connects the state to the DOM and to Telegram, then launches. */

import { loadFriends } from "./actions/friends.js";
import { launch, rememberScreen } from "./actions/launch.js";
import { askBeforePromising } from "./actions/messages.js";
import { canGoBack, goBack } from "./actions/navigation.js";
import { trackSeenRace } from "./actions/room.js";
import { connect, refreshSession, trackOutage } from "./actions/sync.js";
import { isServerSlow } from "./net/load.js";
import { followAppearance } from "./platform/appearance.js";
import { onResume } from "./platform/lifecycle.js";
import { onBack, showBack } from "./platform/telegram.js";
import { onUpdate, state, update } from "./state.js";
import { DOUBLE_TAP_MS, ignoreSecondTap } from "./ui/double-tap.js";
import { guardNewControls, ignoreInactiveControl } from "./ui/new-controls.js";
import { handleShortcut } from "./ui/shortcuts.js";
import { timer } from "./views/header.js";
import { render } from "./views/render.js";

const IDLE_REFRESH_MS = 15_000;

let recentBackPresses = 0;

const running = () => state.screen !== "loading" && !state.problem && !document.hidden;

function refresh() {
  refreshSession(true);
  if (state.sheet === "friends" || (state.screen === "ending" && state.game?.day)) loadFriends();
}

onUpdate(() => {
  trackOutage();
  // The first screen replaces no control, and Telegram's Back button is the player's own input.
  if (document.querySelector("#boot") || recentBackPresses > 0) render();
  else guardNewControls(render);
  rememberScreen();
  trackSeenRace();
  showBack(canGoBack() || recentBackPresses > 0);
  askBeforePromising();
});
document.addEventListener("keydown", handleShortcut);
document.addEventListener("click", ignoreSecondTap, true);
document.addEventListener("click", ignoreInactiveControl, true);

// The event stream covers only the open game, so read the session again to find a game that was started in the chat.
onResume(() => {
  if (!running()) return;
  connect();
  refresh();
});
window.addEventListener("focus", () => running() && refresh());
setInterval(() => running() && state.screen !== "board" && !isServerSlow() && refresh(), IDLE_REFRESH_MS);

// Render every second while a countdown is visible.
const hasCountdown = () => state.game && (timer(state.game) || state.game.ending?.daily);
setInterval(() => running() && hasCountdown() && update({}), 1000);

new ResizeObserver(() => update({})).observe(/** @type {Element} */ (document.querySelector("#app")));
followAppearance();
// Telegram replaces a hidden Back button with Close, so keep the button until a double tap on it would be over.
onBack(() => {
  recentBackPresses++;
  goBack();
  setTimeout(() => {
    recentBackPresses--;
    update({});
  }, DOUBLE_TAP_MS);
});
launch();
