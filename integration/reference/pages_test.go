package reference

import (
	"fmt"
	"go/ast"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestReferenceOfErrorCodes(t *testing.T) {
	t.Parallel()
	var names []string
	for _, code := range event.Codes() {
		names = append(names, string(code))
	}
	slices.Sort(names)
	checkList(t, "errors.md", "codes", names)
}

// siteParts names the section for the keys that each file of the gateway parses.
var siteParts = map[string]string{
	"gateway/internal/sitedef/site.go":     "top level",
	"gateway/internal/sitedef/route.go":    "route",
	"gateway/internal/sitedef/webhook.go":  "webhook",
	"gateway/internal/sitedef/pager.go":    "list",
	"gateway/internal/sitedef/static.go":   "static",
	"gateway/internal/sitedef/buckets.go":  "bucket",
	"gateway/internal/sitedef/accounts.go": "accounts",
	"gateway/internal/sitedef/worker.go":   "worker",
}

func TestReferenceOfTheSiteFile(t *testing.T) {
	t.Parallel()
	keys := map[string][]string{"route": slices.Collect(maps.Keys(mapEntries(t, "gateway/internal/sitedef/route.go", "routeOptions")))}
	inspect(t, "gateway/internal/sitedef/*.go", ".members(", func(file string, call *ast.CallExpr) {
		if !strings.HasSuffix(callee(call), ".members") || call.Ellipsis.IsValid() {
			return
		}
		for _, argument := range call.Args[1:] {
			part, ok := siteParts[file]
			if !ok {
				t.Fatalf("%s parses keys: add the file to siteParts", file)
			}
			keys[part] = append(keys[part], literals(argument)...)
		}
	})
	for _, part := range siteParts {
		slices.Sort(keys[part])
		checkList(t, "site-file.md", part, keys[part])
	}
}

func TestReferenceOfMetrics(t *testing.T) {
	t.Parallel()
	var own []string
	for _, pattern := range []string{"server/*.go", "server/internal/metrics/*.go", "server/api/*.go", "server/api/internal/*/*.go"} {
		inspect(t, pattern, "prometheus", func(_ string, call *ast.CallExpr) {
			if entry := metricEntry(t, call); entry != "" {
				own = append(own, entry)
			}
		})
	}
	slices.Sort(own)
	Check(t, "metrics.md", "edri", strings.Join(own, ""))

	var raft []string
	for name, help := range mapEntries(t, "server/internal/metrics/raft_help.go", "raftHelp") {
		raft = append(raft, fmt.Sprintf("### `%s`\n\n%s\n\n", name, Sentence(t, name, literals(help)[0])))
	}
	slices.Sort(raft)
	Check(t, "metrics.md", "raft", strings.Join(raft, ""))
}

// metricEntry describes the metric that a call defines, or returns "" for any other call.
// The strings of a definition are the metric's name, its help and its labels.
func metricEntry(t *testing.T, call *ast.CallExpr) string {
	t.Helper()
	words := literals(call)
	kind := strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(callee(call), "metrics."), "prometheus.New"), "Vec")
	if len(words) == 0 || !slices.Contains([]string{"GaugeDesc", "Gauge", "Counter", "Histogram"}, kind) {
		return ""
	}
	name := "edri_" + strings.TrimPrefix(words[0], "edri_")
	if len(words) == 1 {
		t.Fatalf("%s lacks a description", name)
	}
	if strings.HasSuffix(name, "_total") {
		kind = "Counter"
	}
	entry := fmt.Sprintf("### `%s`\n\n%s\n\n- Type: %s\n", name, Sentence(t, name, words[1]), strings.ToLower(strings.TrimSuffix(kind, "Desc")))
	if labels := words[2:]; len(labels) > 0 {
		entry += "- Labels: `" + strings.Join(labels, "`, `") + "`\n"
	}
	return entry + "\n"
}

func TestMarkdownShowsHelpTextAsWritten(t *testing.T) {
	t.Parallel()
	got := Markdown("Run 'edri kv\nls' with --min-position, a*b <c> or _time_x.")
	want := "Run `edri kv ls` with `--min-position`, a\\*b \\<c\\> or \\_time_x."
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
