/**
 * Download the app, start it, and explain any failure until it has rendered its first screen.
 *
 * This classic script is inlined in the page, so it runs even if no other request succeeds. It uses only ES2017,
 * because it must also run in browsers that are too old for the game.
 *
 * A browser remembers a failed import until the page is reloaded, and an import cannot be aborted. The assets are
 * therefore fetched into the HTTP cache first, where each can be retried, and imported only once all have arrived.
 */

(() => {
  const STALL_MS = 8000;
  const FIRST_DELAY_MS = 200;
  const MAX_DELAY_MS = 5000;
  const QUIET_FAILURES = 3;
  const MAX_MISSES = 8;

  /** @param {string} selector */
  const find = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
  const screen = find("#boot");
  const retryButton = find("#boot button");
  const chatLink = /** @type {HTMLAnchorElement} */ (find("#boot a"));

  /** @type {{ root: string, files: string[], messages: Record<string, Record<string, string>> }} */
  const { root, files, messages } = JSON.parse(find("#boot-data").textContent);
  const launch = new URLSearchParams(location.hash.slice(1));
  const initData = launch.get("tgWebAppData") || "";
  const user = parseObject(new URLSearchParams(initData).get("user"));
  const startQuery = new URLSearchParams(location.search).get("start");
  const preferred = (user.language_code || navigator.language).slice(0, 2).toLowerCase();
  const language = preferred in messages ? preferred : "en";

  /** @param {string} key */
  const t = (key) => messages[language][key];
  const PROBLEMS = {
    slow: ["⏳", t("slow-title"), t("slow-text")],
    offline: ["📴", t("offline-title"), t("offline-text")],
    unreachable: ["📡", t("unreachable-title"), t("unreachable-text")],
    down: ["🔌", t("down-title"), t("down-text")],
    broken: ["🧩", t("broken-title"), t("broken-text")],
    "old-browser": ["🕰️", t("old-browser-title"), t("old-browser-text")],
  };

  let endWait = () => {};

  /** @param {string | null} json */
  function parseObject(json) {
    try {
      return Object(JSON.parse(json || "{}"));
    } catch (_) {
      return {};
    }
  }

  /** @param {keyof typeof PROBLEMS} problem Ignored once the app has replaced the splash. */
  function show(problem) {
    if (!screen.isConnected || screen.dataset.problem === problem) return;
    screen.dataset.problem = problem;
    [find("#boot-symbol").textContent, find("#boot h1").textContent, find("#boot p").textContent] =
      PROBLEMS[problem];
    retryButton.hidden = problem === "old-browser";
  }

  /** @param {number} status The status of a failed request, or 0 if no response arrived. */
  function showFailure(status) {
    if (status) show("down");
    else show(navigator.onLine ? "unreachable" : "offline");
  }

  /**
   * Show the failure screen if an error comes from the app's files. Clients and extensions also run scripts here.
   * @param {any} error
   * @param {string} file
   */
  function showIfOurs(error, file = "") {
    if (`${file} ${Object(error).stack}`.includes(root)) show("broken");
  }

  /**
   * Fetch files at the same time, and return the status of each, or 0 if it did not arrive whole.
   * @param {string[]} urls
   * @param {number} stallMs The remaining requests are aborted once none has finished for this long.
   * @param {(url: string) => void} onArrival
   */
  async function fetchAll(urls, stallMs, onArrival = () => {}) {
    const controller = new AbortController();
    const watch = () => setTimeout(() => controller.abort(), stallMs);
    let watchdog = watch();
    const statuses = await Promise.all(
      urls.map(async (url) => {
        const status = await fetch(url, { signal: controller.signal })
          .then((response) => response.arrayBuffer().then(() => response.status))
          .catch(() => 0);
        clearTimeout(watchdog);
        watchdog = watch();
        if (status === 200) onArrival(url);
        return status;
      }),
    );
    clearTimeout(watchdog);
    return statuses;
  }

  /** @param {string[]} urls Fetched until every one has arrived. */
  async function download(urls) {
    let missing = urls;
    let failures = 0; // consecutive rounds in which no file arrived
    for (;;) {
      const statuses = await fetchAll(missing, STALL_MS * Math.min(failures + 1, 4), preload);
      const errors = statuses.filter((status) => status !== 200);
      if (errors.length === 0) return;
      failures = errors.length < missing.length ? 0 : failures + 1;
      missing = missing.filter((_, index) => statuses[index] !== 200);
      window.earlyRequest = undefined; // its response may be out of date by the time the app starts

      // During a rolling upgrade, a process of another version answers 404, and the next request may reach the right
      // one. If none does, this version is gone, and only a newer page can help.
      const notFound = errors.every((status) => status === 404);
      const gone = notFound && failures >= MAX_MISSES;
      if (gone) await reloadOnce();
      else if (!notFound && failures >= QUIET_FAILURES) showFailure(Math.max(...errors));
      await wait(notFound && !gone ? FIRST_DELAY_MS : Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** failures));
    }
  }

  /** @param {number} ms The longest wait. The jitter spreads out the clients of a server that is restarting. */
  function wait(ms) {
    return new Promise((resolve) => {
      endWait = () => resolve(null);
      setTimeout(endWait, ms * (0.5 + Math.random() / 2));
    });
  }

  /** Reload only if the server answers. Otherwise an error page without any button would replace this one. */
  async function reload() {
    const [status] = await fetchAll([location.pathname], STALL_MS);
    if (status === 200) location.reload();
    else showFailure(status);
  }

  /** Reload unless this page is itself a reload, so that reloads cannot loop. */
  async function reloadOnce() {
    const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (
      performance.getEntriesByType("navigation")
    );
    if (navigation.type === "reload") show("broken");
    else await reload();
  }

  /** Request the session while the assets load, which saves a round trip. net/api.js takes over the request. */
  function requestSession() {
    const path = startQuery ? `api/session?start=${encodeURIComponent(startQuery)}` : "api/session";
    const controller = new AbortController();
    const headers = { Authorization: `tma ${initData}`, "Accept-Language": "" };
    const arrival = fetch(path, { headers, signal: controller.signal }).then((response) => ({
      response,
      receivedAt: Date.now(),
    }));
    arrival.catch(() => {}); // the app handles the failure
    window.earlyRequest = { path, controller, arrival };
  }

  /**
   * Add an element to the page, and wait until it has loaded its file.
   * @param {"link" | "script"} tag
   * @param {object} properties
   */
  function add(tag, properties) {
    return new Promise((onload, onerror) => {
      document.head.append(Object.assign(document.createElement(tag), properties, { onload, onerror }));
    });
  }

  /** @param {string} href A file in the cache. If it is a module, the browser compiles it while others download. */
  function preload(href) {
    if (href.endsWith(".js")) add("link", { rel: "modulepreload", href }).catch(() => {});
  }

  /** @param {string[]} urls */
  async function run(urls) {
    const styles = urls.filter((url) => url.endsWith(".css"));
    await Promise.all(styles.map((href) => add("link", { rel: "stylesheet", href })));
    await add("script", { type: "module", src: `${root}static/main.js` });
  }

  function prepareScreen() {
    const theme = readTelegramTheme(parseObject(launch.get("tgWebAppThemeParams"))) || {};
    if (theme.text_color)
      Object.assign(screen.style, { backgroundColor: theme.bg_color, color: theme.text_color });
    document.documentElement.lang = language;
    screen.dataset.problem = "";
    retryButton.textContent = t("try-again");
    retryButton.onclick = () => {
      show("slow");
      endWait();
      reload();
    };
  }

  /** Link to the game that this launch asks for. No link can lead to a group, so its launch offers a solo game. */
  function prepareChatLink() {
    const payload = new URLSearchParams(initData).get("start_param") || startQuery || "";
    const isGroup = payload.startsWith("g_");
    const namesGame = /^(new|daily|daily_g_[\w-]{1,56}|(daily|c|r|game|rematch)_\w{1,32})$/.test(payload);
    window.launchTarget = { isGroup, payload: isGroup ? "new" : namesGame ? payload : "play" };
    chatLink.search = `start=${launchTarget.payload}`;
    chatLink.textContent = isGroup ? t("play-solo-in-chat") : t("play-in-chat");
    chatLink.onclick = (event) => {
      if ((launch.get("tgWebAppVersion") || "6.0") === "6.0") return; // older clients just follow the link
      event.preventDefault();
      postToTelegram("web_app_open_tg_link", { path_full: chatLink.pathname + chatLink.search });
      postToTelegram("web_app_close", {});
    };
  }

  async function start() {
    prepareScreen();
    prepareChatLink();
    if (!("HTMLDialogElement" in window && "showModal" in HTMLDialogElement.prototype && "hasOwn" in Object))
      return show("old-browser");
    addEventListener("online", () => endWait());
    addEventListener("error", ({ filename, error }) => showIfOurs(error, filename));
    addEventListener("unhandledrejection", ({ reason }) => showIfOurs(reason));
    setTimeout(() => screen.dataset.problem || show("slow"), STALL_MS);

    if (initData) requestSession();
    const urls = [`texts/${language}.json`, ...files.map((file) => `static/${file}`)].map(
      (path) => root + path,
    );
    await download(urls);
    if (screen.dataset.problem) show("slow");
    // Loading can still fail in a browser that has no cache, because it downloads each file again.
    await run(urls).catch(reloadOnce);
  }

  start().catch((error) => {
    show("broken");
    throw error;
  });
})();
