// Progressive enhancement: keeps `data-live` elements up to date and implements "Select all". Pages work without it.

const pulse = document.getElementById("pulse");
const main = document.querySelector("main");
let stream;

function setStatus(state, title) {
  pulse.dataset.state = state;
  pulse.title = title;
}

function listen() {
  stream = new EventSource(location.href);
  stream.onerror = () => setStatus("lost", "The console is unreachable; this page is out of date");
  stream.onmessage = ({ data }) => {
    const page = JSON.parse(data);
    if (page.status !== Number(main.dataset.status)) return location.reload();
    setStatus("live", "This page is live");
    for (const part of new DOMParser().parseFromString(page.body, "text/html").querySelectorAll("[data-live]")) {
      const old = document.getElementById(part.id);
      if (old && !old.isEqualNode(part) && !old.matches(":focus-within, :active, :has(:checked, [open])")) old.replaceWith(part);
    }
  };
}

if (pulse) {
  listen();
  // Browsers allow only six connections per server, so close the event stream while this tab is hidden.
  document.addEventListener("visibilitychange", () => (document.hidden ? stream.close() : listen()));
}

document.addEventListener("change", ({ target }) => {
  if (!target.matches("[data-every]")) return;
  for (const box of target.form.querySelectorAll("input[name=id]")) box.checked = target.checked;
});
