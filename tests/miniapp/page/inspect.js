// Evaluated inside the Mini App's frame, after axe-core. Returns a description of each flaw on the screen.
async () => {
  const flaws = [];
  const name = (element) => `${element.localName}.${element.className} "${element.textContent.slice(0, 40)}"`;
  const all = (selector) => [...document.querySelectorAll(selector)];

  // Measure the final layout and colours, not a frame of a transition.
  for (const animation of document.getAnimations()) {
    if (animation.effect.getComputedTiming().endTime < 3000) animation.finish();
  }

  const page = document.documentElement;
  if (page.scrollWidth > innerWidth) flaws.push("the page scrolls sideways");
  if (page.scrollHeight > innerHeight)
    flaws.push(`the whole page scrolls by ${page.scrollHeight - innerHeight} px`);
  // These scroll sideways, or hide the parts that do not fit.
  const clipping = ".players, .outlines, .confetti, .visually-hidden";
  for (const element of all("#app *").filter((each) => !each.closest(clipping))) {
    const { left, right, width } = element.getBoundingClientRect();
    if (width > 0 && (left < -1 || right > innerWidth + 1)) flaws.push(`${name(element)} is off the side`);
    const { overflowX, textOverflow } = getComputedStyle(element);
    const bounded = overflowX !== "visible" || element.matches("button:not(.slot, .key), h1, h2, p");
    if (bounded && textOverflow !== "ellipsis" && element.scrollWidth > element.clientWidth + 1)
      flaws.push(`${name(element)} is too narrow for its content`);
  }

  if (!document.querySelector("dialog[open]")) {
    const row = document.querySelector(".contradicted") ? ".contradicted" : ".history li:last-child .row";
    for (const element of all(`.slot, .key, .toolbar button:not([hidden]), .actions button, ${row}`)) {
      const { left, top, bottom, width } = element.getBoundingClientRect();
      const shows = (y) => element.contains(document.elementFromPoint(left + width / 2, y));
      if (!shows(top + 2) || !shows(bottom - 2)) flaws.push(`${name(element)} is covered or off the screen`);
    }
  }

  const { violations } = await axe.run(document, {
    preload: false,
    resultTypes: ["violations"],
    rules: { "target-size": { enabled: true } },
  });
  for (const { id, impact, nodes } of violations) {
    for (const { target, failureSummary } of nodes)
      flaws.push(`axe ${impact} ${id}: ${target}: ${failureSummary}`);
  }
  return flaws;
};
