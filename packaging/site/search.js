// Ranks the results of mdBook's search. People type whole questions, and mdBook's own ranking either needs every
// word of a question or prefers the shortest sections. This ranking is BM25F. It counts synonyms, pairs of
// neighbouring words, and the page around a section.
/* global elasticlunr, searchSynonyms */
(function () {
  const WEIGHTS = {
    heading: 6,
    pageTitle: 1,
    synonym: 0.75,
    pair: 0.35,
    stopWordPair: 0.2, // such as "at least" and "not exist"
    incidental: 0.6, // a word that is in no heading and has no synonyms is rarely the topic of a question
    page: 0.45,
    inner: 0.6,
    list: 0.75,
    samePage: 0.9, // for each better hit on the same page, so that one page does not fill the top of the list
  };
  const BM25 = { k1: 1.5, b: 0.5 };

  // Pages for edri's developers, and lists that name everything, rank behind the guides.
  const INNER_PAGES = /^(ARCHITECTURE|PACKAGES|CONTRIBUTING|sdk\/conformance|docs\/(README|internals))/;
  const LIST_PAGES = /^(CHANGELOG|GLOSSARY|docs\/reference\/(alarms|commands|defaults|errors|metrics|settings|site-file|warnings)\.)/;
  const FILLERS = new Set(
    `actually against anything best certain doing far give happen happens make many mean much need now particular possible
    really someone something specific support supported sure tell use using want way whether`.split(/\s+/),
  );
  const SHOWN_HITS = 30;
  const TEASER_WORDS = 30;

  // Other systems say "message" where the manual says "event", so the two are one word. The stemmer misses the other forms.
  const WORD_FORMS = `message:event messages:event older:old bigger:big larger:large faster:fast slower:slow children:child
    wrote:write written:write ran:run died:die dies:die failure:fail failures:fail recovery:recover expiry:expire`;
  const forms = WORD_FORMS.split(/\s+/).map((entry) => entry.split(":"));
  const stemsByWord = new Map(forms.map(([form, word]) => [form, elasticlunr.stemmer(word)]));

  function stem(word) {
    if (!stemsByWord.has(word)) stemsByWord.set(word, elasticlunr.stemmer(word));
    return stemsByWord.get(word);
  }

  function words(text) {
    const expanded = text.toLowerCase().replace(/\b(\w+n['’]t|cannot)\b/g, "not");
    return expanded.replace(/['’](s|m|d|ll|re|ve)\b/g, "").match(/c#|c\+\+|[a-z0-9]+/g) ?? [];
  }

  function isKeyword(word) {
    return Boolean(elasticlunr.stopWordFilter(word)) && !FILLERS.has(word);
  }

  function stems(text) {
    return words(text).filter(isKeyword).map(stem);
  }

  function neighbours(list) {
    return list.slice(1).map((item, i) => [list[i], item]);
  }

  /** Returns the stems of a text's keywords and of its pairs of words, each with its weight in a query. */
  function terms(text) {
    const keywords = stems(text);
    const mixed = neighbours(words(text)).filter(([first, second]) => isKeyword(first) !== isKeyword(second));
    return [
      ...keywords.map((term) => ({ term, weight: 1 })),
      ...neighbours(keywords).map((pair) => ({ term: pair.join(" "), weight: WEIGHTS.pair })),
      ...mixed.map((pair) => ({ term: pair.map(stem).join(" "), weight: WEIGHTS.stopWordPair })),
    ];
  }

  /** Reports whether one letter of a long word is wrong, missing, extra, or swapped with the next letter. */
  function isTypo(typed, word) {
    if (typed.length < 6) return false;
    let same = 0;
    while (same < typed.length && typed[same] === word[same]) same++;
    const a = typed.slice(same);
    const b = word.slice(same);
    return a.slice(1) === b.slice(1) || a === b.slice(1) || a.slice(1) === b || a[1] + a[0] + a.slice(2) === b;
  }

  /** Returns the passage of a section that has the most keywords. The passage begins with a sentence. */
  function teaser(body, keywords) {
    const sentences = body.split(/(?<=\.)\s+/);
    const passages = sentences.map((_, i) => sentences.slice(i, i + 4).join(" ").split(/\s+/, TEASER_WORDS).join(" "));
    const found = passages.map((passage) => new Set(stems(passage).filter((term) => keywords.includes(term))).size);
    return passages[found.indexOf(Math.max(...found))];
  }

  /** An index of sections or pages. Each has the terms of its heading, of the title of its page, and of its body. */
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

    add(key, found, weight) {
      for (const { term } of found) {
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
      this.synonyms = searchSynonyms.map((group) => group.split(", ").map((phrase) => words(phrase).map(stem).join(" ")));
      const sections = new Map();
      const pages = new Map();
      for (const { ref, doc, page } of this.hits) {
        const heading = terms(doc.title);
        const body = terms(doc.body);
        if (!pages.has(page)) pages.set(page, { heading, pageTitle: [], body: [] });
        pages.get(page).body.push(...[...heading, ...body].filter(({ term }) => !term.includes(" ")));
        sections.set(ref, { heading, pageTitle: pages.get(page).heading, body });
      }
      this.sections = new Index(sections);
      this.pages = new Index(pages);
      this.topics = new Set([...this.hits.flatMap((hit) => stems(hit.doc.title)), ...this.synonyms.flat()]);
      this.vocabulary = [...stemsByWord.keys()];
    }

    /** An unknown word may be half typed or misspelled, so it stands for the known words that resemble it. */
    synonymsOf(term, text) {
      const listed = this.synonyms.filter((group) => group.includes(term)).flat();
      if (listed.length > 0 || term.includes(" ") || this.sections.counts.has(term)) return listed;
      const typed = words(text).find((word) => stem(word) === term);
      return this.vocabulary.filter((word) => word.startsWith(term) || isTypo(typed, word)).map(stem);
    }

    isIncidental(term) {
      return term.split(" ").some((word) => /^\d+$/.test(word) || (isKeyword(word) && !this.topics.has(word)));
    }

    search(text) {
      const weights = new Map(terms(text).map(({ term, weight }) => [term, weight]));
      const query = [...weights].map(([term, weight]) => ({
        term,
        weight: this.isIncidental(term) ? WEIGHTS.incidental * weight : weight,
        synonyms: this.synonymsOf(term, text),
      }));
      const byScore = (a, b) => b.score - a.score;
      const hits = this.hits.map((hit) => ({ ...hit, score: this.score(hit, query) })).filter((hit) => hit.score > 0);
      const factors = new Map();
      for (const hit of hits.sort(byScore)) {
        const factor = factors.get(hit.page) ?? 1;
        hit.score *= factor;
        factors.set(hit.page, factor * WEIGHTS.samePage);
      }
      return hits
        .sort(byScore)
        .slice(0, SHOWN_HITS)
        .map((hit) => ({ ...hit, doc: { ...hit.doc, body: teaser(hit.doc.body, stems(text)) } }));
    }

    score({ ref, page }, query) {
      const own = this.sections.score(ref, query);
      if (own === 0) return 0;
      const score = own + WEIGHTS.page * this.pages.score(page, query);
      if (INNER_PAGES.test(page)) return WEIGHTS.inner * score;
      return LIST_PAGES.test(page) ? WEIGHTS.list * score : score;
    }
  }

  /** mdBook highlights every typed word, even an "a" inside other words. This keeps only the keywords' highlights. */
  function highlightKeywords(results) {
    const typed = words(document.getElementById("mdbook-searchbar").value);
    const keywords = typed.filter((word) => isKeyword(word) && word.length > 2 && word !== "edri");
    for (const link of results.querySelectorAll("a")) {
      link.search = `highlight=${encodeURIComponent(keywords.join(" "))}`;
    }
    const wanted = new Set(keywords.map(stem));
    for (const passage of results.querySelectorAll(".teaser")) {
      const parts = passage.textContent.split(/\b/).map((part) => {
        if (!wanted.has(stem(part.toLowerCase()))) return part;
        return Object.assign(document.createElement("em"), { textContent: part });
      });
      passage.replaceChildren(...parts);
    }
  }

  const results = window.document?.getElementById("mdbook-searchresults"); // the test has no document
  if (results) new MutationObserver(() => highlightKeywords(results)).observe(results, { childList: true });

  // mdBook calls this when the reader opens the search.
  elasticlunr.Index.load = (index) => new Manual(index.documentStore.docs, window.search.doc_urls);
})();
