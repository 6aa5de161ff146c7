package manual_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/workflows"
)

// Every metric has a help text, and the guide names no metric that does not exist. Rows with a *
// are for rare events: Raft's own sources must have them.
func TestEveryMetricIsExplained(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	printed := printedMetrics(t)
	listed, err := os.ReadFile("../docs/reference/metrics.md")
	harness.Must(t, err)
	for name, help := range printed {
		if strings.HasPrefix(name, "edri_") && !strings.Contains(string(listed), "### `"+name+"`") {
			t.Errorf("a node prints %s, and the reference lacks it", name)
		}
		if !strings.Contains(help, " ") {
			t.Errorf("%s has only the help %q", name, help)
		}
	}
	possible := raftMetrics(t)
	chapter := joinedChapters(t, "../docs/reference/metrics.md")[0]
	for _, table := range chapter.Tables {
		for _, row := range table.Rows {
			for pattern := range strings.SplitSeq(strings.ReplaceAll(row[0], "`", ""), ", ") {
				switch {
				case slices.ContainsFunc(slices.Collect(maps.Keys(printed)), fitsPattern(pattern)):
				case !strings.HasSuffix(row[1], " *"):
					t.Errorf("%s is in the guide, and no node prints it", pattern)
				case strings.HasPrefix(pattern, "raft_") && !possible[pattern]:
					t.Errorf("%s is in the guide, and Raft does not have it", pattern)
				}
			}
		}
	}
}

// fitsPattern returns a test for a name, or for a prefix if the pattern ends in *.
func fitsPattern(pattern string) func(string) bool {
	prefix, isPrefix := strings.CutSuffix(pattern, "*")
	return func(name string) bool { return name == pattern || isPrefix && strings.HasPrefix(name, prefix) }
}

// printedMetrics are the help texts, by metric, of a cluster that has served requests and
// has changed its leader.
func printedMetrics(t *testing.T) map[string]string {
	t.Helper()
	c := harness.Start(t, 3, "--snapshot-log-bytes", "1MiB", "--trailing-log-bytes", "1MiB", "--archive", t.TempDir())
	_, err := harness.Connect(t, harness.Leader(t, c).URL()).CreateSubscription(harness.Within(t, 20*time.Second), event.Subscription{Name: "s"}, managers.Start{})
	harness.Must(t, err)
	w, _ := harness.StartLoad(t, c, 8)
	pushes := harness.Connect(t, c.URLs()...)
	unused := event.Subscription{Name: "push", Stream: "empty", Target: &event.Target{Push: "http://127.0.0.1"}} // it has no events
	for ctx := harness.Within(t, time.Minute); ; time.Sleep(100 * time.Millisecond) {                            // until the feature level has risen
		if _, err := pushes.EnsureSubscription(ctx, unused, managers.Start{}); err == nil || ctx.Err() != nil {
			harness.Must(t, err)
			break
		}
	}
	harness.Must(t, pushes.SetQueue(t.Context(), "imports", workflows.Limits{}))
	toItself := client.LinkConfig{To: c.URLs(), Send: []string{"none"}} // it stays, and is stopped
	harness.WaitUntil(t, harness.Within(t, time.Minute), func() bool {
		_, err := pushes.EnsureLink(harness.Within(t, 20*time.Second), "link", toItself, managers.Start{})
		return err == nil
	})
	harness.WaitLast(t, c, 2_000)
	leads := harness.Leader(t, c)
	_, err = leads.Terminate(harness.Within(t, 20*time.Second))
	harness.Must(t, err)
	harness.Leader(t, c)
	harness.Must(t, leads.Start())
	harness.Must(t, c.WaitReady(harness.Within(t, 20*time.Second)))
	harness.StopLoad(t, w)
	harness.Histories(t, c)
	printed := map[string]string{}
	for _, n := range c.Nodes() {
		maps.Copy(printed, metricsOf(t, n))
	}
	return printed
}

func metricsOf(t *testing.T, n *cluster.Node) map[string]string {
	t.Helper()
	request, err := http.NewRequestWithContext(harness.Within(t, 10*time.Second), http.MethodGet, n.URL()+"/metrics", nil)
	harness.Must(t, err)
	response, err := http.DefaultClient.Do(request)
	harness.Must(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	harness.Must(t, err)
	helps := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^(?:# HELP \S+ (.*)\n)?# TYPE (\S+) `).FindAllStringSubmatch(string(body), -1) {
		helps[m[2]] = m[1]
	}
	if len(helps) < 20 {
		t.Fatalf("%s prints %d metrics", n.Name, len(helps))
	}
	return helps
}

// raftMetrics are the metrics that stand in Raft's sources, and the two whose
// names it puts together.
func raftMetrics(t *testing.T) map[string]bool {
	t.Helper()
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/hashicorp/raft").Output()
	harness.Must(t, err)
	paths, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "*.go"))
	harness.Must(t, err)
	name := regexp.MustCompile(`\[\]string\{("raft"(?:, "\w+")+)[},]`)
	found := map[string]bool{}
	for _, path := range paths {
		source, err := os.ReadFile(path)
		harness.Must(t, err)
		for _, m := range name.FindAllSubmatch(source, -1) {
			found[strings.ReplaceAll(strings.ReplaceAll(string(m[1]), `"`, ""), ", ", "_")] = true
		}
	}
	if len(found) < 20 {
		t.Fatalf("found %d metrics in Raft's sources", len(found))
	}
	found["raft_leader_oldestLogAge"] = found["raft_leader"]
	return found
}

// The tables of exit codes have the constants of both programs, and nothing else.
func TestGuideHasEveryExitCode(t *testing.T) {
	t.Parallel()
	chapter := joinedChapters(t, exitCodesPage)[0]
	sources := [][]string{
		{"../cmd/edri-server/*.go", "../server/*.go", "../consensus/node_exit.go"},
		{"../cmd/edri/exit.go"},
	}
	if len(chapter.Tables) != len(sources) {
		t.Fatalf("%d tables of exit codes, want one for each program", len(chapter.Tables))
	}
	for i, table := range chapter.Tables {
		want := exitCodes(t, sources[i])
		want[0] = "success"
		for _, row := range table.Rows {
			code, err := strconv.Atoi(row[0])
			harness.Must(t, err)
			if _, ok := want[code]; !ok {
				t.Errorf("line %d: no program ends with %d", table.Line, code)
			}
			delete(want, code)
		}
		for code, name := range want {
			t.Errorf("the table at line %d lacks %d, which is %s", table.Line, code, name)
		}
	}
}

// exitCodes returns the constants exit... and Exit... of Go files by their value.
func exitCodes(t *testing.T, patterns []string) map[int]string {
	t.Helper()
	codes := map[int]string{}
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		harness.Must(t, err)
		for _, path := range paths {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			harness.Must(t, err)
			ast.Inspect(file, func(n ast.Node) bool {
				spec, ok := n.(*ast.ValueSpec)
				if !ok || len(spec.Values) != len(spec.Names) {
					return true
				}
				for i, name := range spec.Names {
					literal, isLiteral := spec.Values[i].(*ast.BasicLit)
					if !isLiteral || !regexp.MustCompile(`^[eE]xit[A-Z]`).MatchString(name.Name) {
						continue
					}
					code, err := strconv.Atoi(literal.Value)
					harness.Must(t, err)
					codes[code] = name.Name
				}
				return true
			})
		}
	}
	if len(codes) < 3 {
		t.Fatalf("found exit codes %v in %v", codes, patterns)
	}
	return codes
}

// The help describes every setting, --print-config prints it, and the guide's table leads to it.
func TestGuideHasEverySetting(t *testing.T) {
	t.Parallel()
	help, err := exec.CommandContext(t.Context(), harness.Binaries+"/edri-server", "run", "--help").Output()
	harness.Must(t, err)
	printed, err := exec.CommandContext(t.Context(), harness.Binaries+"/edri-server", "run", "--print-config",
		"--node-id", "n1", "--data-dir", "n1", "--peers", "n1=127.0.0.1:7421").Output()
	harness.Must(t, err)
	var missing []string
	for _, s := range config.Settings() {
		missing = append(missing, s.Name)
		line := regexp.MustCompile(`--` + s.Name + ` .*` + regexp.QuoteMeta(s.Doc) + `(.*)`).FindStringSubmatch(string(help))
		isZero := s.Default == "false" || s.Default == "0" // the help leaves these out
		if line == nil || !isZero && !strings.Contains(line[1], s.Default) {
			t.Errorf("the help has %q, want %+v", line, s)
		}
		if !regexp.MustCompile(`(?m)^(# )?` + s.Name + `:`).Match(printed) {
			t.Errorf("--print-config does not print %s", s.Name)
		}
	}
	for _, row := range harness.ChapterOf(t, referencePage, "Settings").Tables[0].Rows {
		for pattern := range strings.SplitSeq(strings.ReplaceAll(row[1], "`", ""), ", ") {
			if !slices.ContainsFunc(missing, fitsPattern(pattern)) {
				t.Errorf("the guide has %s, which is no further setting", pattern)
			}
			missing = slices.DeleteFunc(missing, fitsPattern(pattern))
		}
	}
	if len(missing) > 0 {
		t.Errorf("the guide lacks %q", missing)
	}
}

var (
	guideHeading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	guideLink    = regexp.MustCompile(`\]\(#([^)]+)\)`)
	notInAnchor  = regexp.MustCompile(`[^a-z0-9 -]`)
)

func TestLinksWithinTheGuideLead(t *testing.T) {
	t.Parallel()
	text, err := guide.Text(operationsGuide)
	harness.Must(t, err)
	anchors := map[string]bool{}
	for _, heading := range guideHeading.FindAllStringSubmatch(string(text), -1) {
		anchors[strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-")] = true
	}
	for _, link := range guideLink.FindAllStringSubmatch(string(text), -1) {
		if !anchors[link[1]] {
			t.Errorf("a link leads to #%s, where no chapter is", link[1])
		}
	}
}
