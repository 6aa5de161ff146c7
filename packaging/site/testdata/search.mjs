// Usage: node search.mjs SITE QUESTIONS
// Searches a built site with the site's own scripts, and fails if a question's page is not among its first three hits.
// Each line of QUESTIONS has a question, a "|", and the pages of docs/ that answer the question.
/* global elasticlunr */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { runInThisContext } from "node:vm";

const [site, questions] = process.argv.slice(2);

globalThis.window = globalThis;
window.search = {};
const html = readFileSync(join(site, "index.html"), "utf8");
const scripts = html.match(/(?<=<script src=")(elasticlunr|synonyms|search)-[^"]+/g);
scripts.push(readdirSync(site).find((name) => name.startsWith("searchindex")));
for (const name of scripts) {
  runInThisContext(readFileSync(join(site, name), "utf8"), name);
}
const index = elasticlunr.Index.load(window.search.index);

for (const line of readFileSync(questions, "utf8").trim().split("\n")) {
  const [question, pages] = line.split(" | ");
  const hits = index.search(question, window.search.search_options).slice(0, 3);
  const urls = hits.map((hit) => window.search.doc_urls[hit.ref]);
  if (!pages.split(" ").some((page) => urls.some((url) => url.startsWith(`docs/${page}.html`)))) {
    console.log(`${question}: got ${urls.join(", ")}; want one of ${pages}`);
    process.exitCode = 1;
  }
}
