package compat_test

import (
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// released is a version whose nodes and programs must get along with those of today.
type released struct {
	commit string
	level  uint32
	pages  []releasedPage // that make compat types
}

// releases has the newest first. A page that only starts examples is left out where a later release has the same examples.
var releases = []released{
	{"2b6359f3", 6, []releasedPage{
		{file: "README.md", program: "shop.py"},
		{file: "docs/python.md"},
		{file: "docs/python-workflows.md", after: harness.PipelineCommands(":", "python3 sdk/python/examples/documents.py", `{"by": "desk 1"}`)},
		{file: "docs/typescript.md"},
		{file: "docs/typescript-workflows.md",
			after: harness.PipelineCommands(":", "node sdk/typescript/dist/examples/documents.js", `{"by": "desk 1", "approved": true}`)},
		{file: "docs/sdk-uploads.md"},
		{file: "docs/workflows-elsewhere.md"},
		{file: "docs/output.md"},
		{file: "docs/go.md", excerpts: true},
		{file: "docs/tour.md", after: billsOfWorkers()},
		{file: "docs/event-sourcing.md", before: startNode},
		{file: "docs/push.md", before: startNode},
		{file: "docs/queues.md", before: startNode},
		{file: "docs/tunnels.md", before: startNode},
		{file: "examples/shop/README.md", after: awaitPacked},
	}},
	{"a431d614", 5, []releasedPage{
		{file: "README.md", program: "shop.py"},
		{file: "docs/python.md"},
		{file: "docs/python-workflows.md", after: harness.PipelineCommands(":", "python3 sdk/python/examples/documents.py", `{"by": "desk 1"}`)},
		{file: "docs/typescript.md"},
		{file: "docs/typescript-workflows.md",
			after: harness.PipelineCommands(":", "node sdk/typescript/dist/examples/documents.js", `{"by": "desk 1", "approved": true}`)},
		{file: "docs/sdk-uploads.md"},
		{file: "docs/workflows-elsewhere.md"},
		{file: "docs/go.md", excerpts: true},
	}},
	{"20dfe90b", 4, []releasedPage{
		{file: "README.md", program: "shop.py"},
		{file: "docs/python.md"},
		{file: "docs/python-workflows.md"},
		{file: "docs/typescript.md"},
		{file: "docs/typescript-workflows.md"},
		{file: "docs/install.md", until: "Archives", excerpts: true},
	}},
	{"7da67d52", 3, []releasedPage{
		{file: "README.md", after: awaitPacked},
		{file: "docs/python.md"},
		{file: "docs/typescript.md"},
		{file: "docs/install.md", excerpts: true},
	}},
	{"f55ea19", 1, []releasedPage{
		{file: "README.md", until: "Three nodes", after: billsOfWorkers()},
	}},
}

// compileTime is enough to compile a tree from nothing on a busy machine.
const compileTime = 20 * time.Minute
