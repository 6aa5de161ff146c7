// Command site turns the manual's Markdown into HTML.
//
// For make site and make dist, mdBook writes a site that works from a folder, also its search. The
// lists of docs/README.md are its navigation, and its paths are those of the checkout. A link that
// leads nowhere fails the build. The API reference in api/ comes from Sphinx, TypeDoc and go/doc.
//
// For make generate, it writes the pages of docs/incidents for the console. So an alarm's page is
// there even if no manual is installed, and no node needs a Markdown parser.
package main
