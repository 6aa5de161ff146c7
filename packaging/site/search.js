// Ranks the results of mdBook's search. People type whole questions, and mdBook's own ranking either needs every
// word of a question or prefers the shortest sections. This ranking is BM25F. It counts synonyms, pairs of
// neighbouring words, and the page around a section.
/* global elasticlunr, searchSynonyms */
(function () {
  const WEIGHTS = { heading: 6, pageTitle: 1, synonym: 0.6, pair: 0.35, page: 0.35, inner: 0.6, list: 0.85 };
  const BM25 = { k1: 2, b: 0.6 };

  // Pages for edri's developers, and lists that name everything, rank behind the guides.
  const INNER_PAGES = /^(ARCHITECTURE|PACKAGES|CONTRIBUTING|sdk\/conformance|docs\/(README|host-protocol|internal-terms))/;
  const LIST_PAGES = /^(GLOSSARY|docs\/reference\/)/;
  const FILLERS = new Set("happen happens possible way need want support supported use using make".split(" "));

  // Other systems say "message" where the manual says "event", so the two are one word.
  const stemsByWord = new Map([["message", "event"], ["messages", "event"]]);

  function stem(word) {
    if (!stemsByWord.has(word)) stemsByWord.set(word, elasticlunr.stemmer(word));
    return stemsByWord.get(word);
  }

  function stems(text) {
    const words = text.toLowerCase().replace(/['’]\w+/g, "").match(/[a-z0-9]+/g) ?? [];
    return words.filter((word) => elasticlunr.stopWordFilter(word) && !FILLERS.has(word)).map(stem);
  }

  function pairs(words) {
    return words.slice(1).map((word, i) => `${words[i]} ${word}`);
  }

  /** An index of sections or pages. Each has the stems of its heading, of the title of its page, and of its body. */
  class Index {
    /** For each word and pair of words: its weighted count in each text. */
    counts = new Map();

    constructor(texts) {
      this.size = texts.size;
      const meanLength = [...texts.values()].reduce((sum, text) => sum + text.body.length, 0) / texts.size;
      for (const [key, text] of texts) {
        this.add(key, text.heading, WEIGHTS.heading);
        this.add(key, text.pageTitle, WEIGHTS.pageTitle);
        this.add(key, text.body, 1 / (1 - BM25.b + (BM25.b * text.body.length) / meanLength));
      }
    }

    add(key, words, weight) {
      for (const term of [...words, ...pairs(words)]) {
        if (!this.counts.has(term)) this.counts.set(term, new Map());
        const counts = this.counts.get(term);
        counts.set(key, (counts.get(key) ?? 0) + weight);
      }
    }

    rarity(term) {
      const texts = this.counts.get(term)?.size ?? 0;
      return Math.log(1 + (this.size - texts + 0.5) / (texts + 0.5));
    }

    /** A rare synonym must not count more than the word that the reader typed. */
    match(key, term, typed) {
      const count = this.counts.get(term)?.get(key);
      return count ? (Math.min(this.rarity(term), this.rarity(typed)) * count) / (count + BM25.k1) : 0;
    }

    score(key, query) {
      let sum = 0;
      for (const { term, weight, synonyms } of query) {
        const others = synonyms.map((synonym) => WEIGHTS.synonym * this.match(key, synonym, term));
        sum += Math.max(weight * this.match(key, term, term), ...others);
      }
      return sum;
    }
  }

  class Manual {
    constructor(docs, urls) {
      this.hits = Object.entries(docs).map(([ref, doc]) => ({ ref, doc, page: urls[ref].split("#")[0] }));
      this.synonyms = searchSynonyms.map((group) => group.split(", ").map((phrase) => stems(phrase).join(" ")));
      const sections = new Map();
      const pages = new Map();
      for (const { ref, doc, page } of this.hits) {
        const heading = stems(doc.title);
        const body = stems(doc.body);
        if (!pages.has(page)) pages.set(page, { heading, pageTitle: [], body: [] });
        pages.get(page).body.push(...heading, ...body);
        sections.set(ref, { heading, pageTitle: pages.get(page).heading, body });
      }
      this.sections = new Index(sections);
      this.pages = new Index(pages);
    }

    /** An unknown word may be half typed, so it stands for the words that begin with it. */
    synonymsOf(term) {
      const listed = this.synonyms.filter((group) => group.includes(term)).flat();
      if (listed.length > 0 || this.sections.counts.has(term)) return listed;
      return [...stemsByWord].filter(([word]) => word.startsWith(term)).map(([, wordStem]) => wordStem);
    }

    search(text) {
      const words = stems(text);
      const query = [...new Set([...words, ...pairs(words)])].map((term) => ({
        term,
        weight: term.includes(" ") ? WEIGHTS.pair : 1,
        synonyms: this.synonymsOf(term),
      }));
      return this.hits
        .map((hit) => ({ ...hit, score: this.score(hit, query) }))
        .filter((hit) => hit.score > 0)
        .sort((a, b) => b.score - a.score);
    }

    score({ ref, page }, query) {
      const own = this.sections.score(ref, query);
      if (own === 0) return 0;
      const score = own + WEIGHTS.page * this.pages.score(page, query);
      if (INNER_PAGES.test(page)) return WEIGHTS.inner * score;
      return LIST_PAGES.test(page) ? WEIGHTS.list * score : score;
    }
  }

  // mdBook calls this when the reader opens the search.
  elasticlunr.Index.load = (index) => new Manual(index.documentStore.docs, window.search.doc_urls);
})();
