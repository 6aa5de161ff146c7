package compat_test

// exceptions lists each deliberate break of the last release's manual. Empty the table after a release.
//
// An exception takes the changelog's upgrade step as a user would: it edits the release's page, or the example that the
// page runs. The page must work after that, so the exception hides no other failure. For example:
//
//	{
//		page:      "guides/keys.md",
//		typist:    "keys",
//		failure:   "unknown flag: --ttl",
//		changelog: "The flag `--ttl` is now `--expire`.",
//		steps:     []edit{{"docs/guides/keys.md", "--ttl", "--expire"}},
//	},
var exceptions = []exception{}
