// The colour theme: light, dark or the system setting. The choice is saved in localStorage.

const STORAGE_KEY = "codemojex.theme";
const THEME_CYCLE = ["auto", "light", "dark"];

/** Return the saved theme: "auto", "light" or "dark". */
export function theme() {
  const saved = localStorage.getItem(STORAGE_KEY);
  return THEME_CYCLE.includes(saved) ? saved : "auto";
}

export function nextTheme() {
  return THEME_CYCLE[(THEME_CYCLE.indexOf(theme()) + 1) % THEME_CYCLE.length];
}

export function setTheme(name) {
  localStorage.setItem(STORAGE_KEY, name);
  applyTheme();
}

function applyTheme() {
  if (theme() === "auto") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = theme();
}

applyTheme();
