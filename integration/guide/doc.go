// Package guide reads the guides that are written in Markdown, for the tests that
// hold them against the programs: the commands of a chapter, in the order in which
// a person types them, the files that it shows, and its tables.
//
// What only a test needs stands in comments, each on a line of its own:
//
//	<!-- test: COMMAND -->   runs the command
//	<!-- wait: COMMAND -->   repeats the command until it succeeds
//	<!-- retry: PREFIX -->   repeats the next block's commands with this prefix until they succeed
//
// A command that ends in "# exits with 4" must have that exit code.
//
// A guide can have several pages. Each but the last then ends with the line "Next: [TITLE](PAGE)".
// A test names the first page, and gets the chapters of all.
package guide
