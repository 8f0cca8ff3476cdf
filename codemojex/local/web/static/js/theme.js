// The colour theme: light, dark or the system setting. The choice is saved in localStorage.

const KEY = "codemojex.theme";
const ORDER = ["auto", "light", "dark"];

/** Return the saved theme: "auto", "light" or "dark". */
export function theme() {
  const saved = localStorage.getItem(KEY);
  return ORDER.includes(saved) ? saved : "auto";
}

export function nextTheme() {
  return ORDER[(ORDER.indexOf(theme()) + 1) % ORDER.length];
}

export function setTheme(name) {
  localStorage.setItem(KEY, name);
  applyTheme();
}

function applyTheme() {
  if (theme() === "auto") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = theme();
}

applyTheme();
