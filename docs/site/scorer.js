// Ranks search results. Sphinx's own order puts a method or a passing heading above the page on a subject.
var Scorer = {
  objNameMatch: 11,
  objPartialMatch: 6,
  objPrio: {},
  objPrioDefault: 0,
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,

  score([page, title, _anchor, _description, score, _file, kind]) {
    const stemmer = new Stemmer();
    const stems = (text) => splitQuery(text.toLowerCase()).map((word) => stemmer.stemWord(word));
    const query = stems(new URLSearchParams(location.search).get("q"));
    const isSubject = kind === "text" && query.every((stem) => stems(title).includes(stem));
    const isGuide = /^docs\/(emq|operating|playing)/.test(page);
    return score + (isSubject ? 10 : 0) + (isGuide ? 2 : 0);
  },
};
