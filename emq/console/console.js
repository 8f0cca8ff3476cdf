// Progressive enhancement: keeps a page up to date, and says so only while it is. Pages work without it.

import { guardClicks } from "./clicks.js";
import { patch } from "./patch.js";

const REFRESH_MS = 4_000;
const STALE_MS = 10_000;
const GIVE_UP_MS = 20_000;
const MAX_SELECTED = 300; // their IDs must fit in a header

const main = document.querySelector("main");
const pulse = document.getElementById("pulse");
const stale = document.getElementById("stale");

let updatedAt = Date.now();
let askedAt = Date.now();
let request = null;
let failure = "";
let isCompleting = false;

/** Fetch this page again, and return its `main`. Throw an error whose message tells the user why that failed. */
async function fetchMain(url, options) {
  let response;
  let page;
  try {
    response = await fetch(url, options);
    page = new DOMParser().parseFromString(await response.text(), "text/html");
  } catch {
    throw new Error("The console does not answer.");
  }
  const fresh = page.querySelector("main[data-status]");
  // An application that mounts the console may redirect to its own login page.
  if (!fresh && (response.redirected || [401, 403].includes(response.status))) {
    throw new Error("Your login has expired. Reload the page to log in.");
  }
  // An outage leaves the old page in place, so that what the user has typed or selected outlasts it.
  if (!fresh || (response.status >= 500 && Number(main.dataset.status) < 500)) {
    const reasons = [...(fresh?.querySelectorAll("h1, .note") ?? [])].map((each) => each.textContent);
    throw new Error(reasons.join(": ") || `The console answered with status ${response.status}.`);
  }
  return fresh;
}

async function refresh() {
  const selected = [...main.querySelectorAll("input[name=id]:checked")].map((box) => box.value);
  const headers = { "Emq-Refresh": selected.slice(0, MAX_SELECTED).join(" ") };
  askedAt = Date.now();
  request = new AbortController();
  try {
    const fresh = await fetchMain(location.href, { headers, signal: request.signal });
    guardClicks(() => patch(main, fresh));
    updatedAt = Date.now();
    failure = "";
    updateSelectAll();
    complete();
  } catch (error) {
    failure = error.message;
  }
  request = null;
  showStatus();
}

/** Fetch the costly parts that the page was sent without. Refreshing goes on meanwhile. */
async function complete() {
  const parts = [...main.querySelectorAll("[data-pending]")];
  if (!parts.length || isCompleting) return;
  const url = new URL(location.href);
  url.searchParams.set("wait", "1");
  isCompleting = true;
  const answer = await fetchMain(url).catch((error) => error);
  guardClicks(() => {
    for (const part of parts) {
      const fresh = answer.querySelector?.(`#${part.id}`);
      if (fresh) {
        patch(part, fresh);
      } else {
        // The part is not requested again, because each attempt may cost the server a minute of work.
        part.removeAttribute("data-pending");
        part.textContent = `This part could not be loaded. ${answer.message ?? ""} Reload the page to try again.`;
      }
    }
  });
  isCompleting = false;
}

function isLive() {
  return Boolean(main?.hasAttribute("data-refresh"));
}

function showStatus() {
  const reason = failure || (Date.now() - updatedAt >= STALE_MS ? "The console has not answered yet." : "");
  const time = new Date(updatedAt).toLocaleTimeString();
  if (isLive()) pulse.dataset.state = reason ? "lost" : "live";
  else delete pulse.dataset.state;
  setText(pulse, reason || !isLive() ? "Not live" : "Live");
  setText(stale, reason && `This page is out of date. It was last updated at ${time}. ${reason}`);
}

/** A screen reader announces every assignment to an alert, even of the same text. */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Times are compared with the wall clock, because timers stand still while a computer sleeps. */
function tick() {
  if (document.hidden) return; // a hidden tab costs the servers nothing
  if (!isLive()) return; // the last refresh brought a page that costs too much to repeat
  if (request && Date.now() - askedAt >= GIVE_UP_MS) request.abort();
  if (!request && Math.abs(Date.now() - askedAt) >= REFRESH_MS) refresh();
  showStatus();
}

function updateSelectAll() {
  for (const box of main.querySelectorAll("[data-every]")) {
    box.checked = !box.form.querySelector("input[name=id]:not(:checked)");
  }
}

if (main) {
  complete();
  main.addEventListener("change", ({ target }) => {
    if (target.matches("[data-every]")) {
      for (const box of target.form.querySelectorAll("input[name=id]")) box.checked = target.checked;
    }
    updateSelectAll();
  });
}

if (isLive()) {
  tick();
  setInterval(tick, 500);
  document.addEventListener("visibilitychange", tick);
}
