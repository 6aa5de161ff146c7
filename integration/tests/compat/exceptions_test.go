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
var exceptions = []exception{
	{
		page:      "guides/delivery/push-workflows.md",
		typist:    "push",
		failure:   "--from is required",
		changelog: "`edri subscriptions create` needs `--from` if matching events are stored.",
		steps:     []edit{{"docs/guides/delivery/push-workflows.md", "create orders --type order.placed", "create orders --from now --type order.placed"}},
	},
	{
		page:      "guides/events/history.md",
		typist:    "history",
		failure:   "--from is required",
		changelog: "`edri subscriptions create` needs `--from` if matching events are stored.",
		steps:     []edit{{"docs/guides/events/history.md", "subscriptions create review", "subscriptions create review --from now"}},
	},
	{
		page:      "reference/data/where.md",
		typist:    "history",
		failure:   "data.customer could not be compared",
		changelog: "A `where` that misreads values is refused.",
		steps:     []edit{{"docs/reference/data/where.md", "'data.customer = 159'", "'unchecked(data.customer = 159)'"}},
	},
	{
		page:      "guides/protocols/http-consume.md",
		typist:    "http",
		failure:   "lacks the stored ordering key",
		changelog: "A definition must not drop a subscription's ordering key by omission.",
		steps:     []edit{{"docs/guides/protocols/http-consume.md", `Update '{"name":"billing",`, `Update '{"name":"billing","force":true,`}},
	},
	{
		page:      "guides/protocols/http-streaming.md",
		typist:    "http",
		failure:   "this worker would begin runs with the rules of edri 0.6",
		changelog: "Nodes and hosts refuse a workflow worker that would begin runs with older rules.",
		steps:     []edit{{"docs/guides/protocols/http-streaming.md", `{"worker":"curl","workflows"`, `{"worker":"curl","rules":7,"firstRules":7,"workflows"`}},
	},
	{
		page:      "operate/subscriptions/rewind.md",
		typist:    "operations",
		failure:   "--from is required",
		changelog: "`edri subscriptions create` needs `--from` if matching events are stored.",
		steps:     []edit{{"docs/operate/subscriptions/rewind.md", "subscriptions create orders", "subscriptions create orders --from now"}},
	},
	{
		page:      "operate/subscriptions/node-workers.md",
		typist:    "operations",
		failure:   "stored events may match the new subscription billing",
		changelog: "A node's new worker needs `from` if matching events are stored.",
		steps:     []edit{{"docs/operate/subscriptions/node-workers.md", "    version: 1\n", "    version: 1\n    from: now\n"}},
	},
	{
		page:      "operate/security/roles.md",
		typist:    "security",
		failure:   "--from is required",
		changelog: "`edri subscriptions create` needs `--from` if matching events are stored.",
		steps:     []edit{{"docs/operate/security/roles.md", "create billing --stream-prefix order/", "create billing --from now --stream-prefix order/"}},
	},
	{
		page:      "operate/security/teams.md",
		typist:    "teams",
		failure:   "--from is required",
		changelog: "`edri subscriptions create` needs `--from` if matching events are stored.",
		steps:     []edit{{"integration/testdata/teams.sh", `create "$1.mail"`, `create "$1.mail" --from now`}},
	},
}
