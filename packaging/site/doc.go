// Command site turns the manual's Markdown into HTML.
//
// For make site and make dist, mdBook writes a site that works from a folder, also its search. The
// lists of docs/README.md are its navigation, and its paths are those of the checkout. A link that
// leads nowhere fails the build. The API reference in api/ comes from Sphinx, TypeDoc and go/doc.
//
// The site redirects the old addresses in moved.txt, so that links to the pages of a release keep working.
//
// Beside each page, the site has its Markdown, and llms.txt lists these files for language models. The same files are
// also written to a folder of their own, which make dist puts into the wheel and the npm package.
//
// search.js replaces the ranking of mdBook's search, so that a reader can type a whole question. It
// weighs headings most, and knows the similar terms in synonyms.js. If a question does not find its
// answer, first put the reader's words into a heading or a first sentence. Then add
// the question to testdata/questions.txt, which a test searches for in the built site.
//
// For make generate, it writes the pages of docs/incidents for the console. So an alarm's page is
// there even if no manual is installed, and no node needs a Markdown parser.
package main
