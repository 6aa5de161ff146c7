package compat_test

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
)

// The programs of testdata/load place orders, one after the other. For each order, a client appends an event, and
// takes a run of two steps to its end. It then prints "finished NAME-NUMBER". Any error ends the client.
var (
	// workers are the clients that also run a handler and a workflow, both with the client's name. The worker "hosted"
	// is the TypeScript program again, connected to a separate host.
	workers = []string{"go", "python", "typescript", "hosted"}
	clients = append(slices.Clone(workers), "cli", "gateway")
)

// releasedClients has the paths of the last release's clients.
type releasedClients struct{ edri, goLoad, pythonSDK, typeScriptSDK string }

func buildReleasedClients(t *testing.T) releasedClients {
	tree := harness.ReleasedTree(t, lastRelease.commit)
	c := releasedClients{edri: tree + "/bin/edri", goLoad: tree + "/bin/load", pythonSDK: tree + "/sdk/python", typeScriptSDK: t.TempDir()}
	harness.WriteFiles(t, c.typeScriptSDK, harness.ReadMatching(t, tree+"/sdk/typescript", "*.json", "src/*.ts", "src/*/*.ts"))
	harness.SkipUnless(t, "the TypeScript compiler", "npm", "install", "--prefix", c.typeScriptSDK, "--prefer-offline", "--no-audit", "--fetch-retries=0")
	harness.TypeScriptSDK(c.typeScriptSDK).Run(t, "node", "node_modules/typescript/bin/tsc", "--noCheck", "--declaration", "false")
	goInLastRelease(t, "build", "-o", "bin/", "./cmd/edri", "./cmd/edri-server")
	goInLastRelease(t, "build", "-o", c.goLoad, testdata(t, "load/load.go"))
	return c
}

// releasedLoad is the running clients of the last release, with its host and its gateway.
type releasedLoad struct {
	t         *testing.T
	dir       string
	cli       string
	env       []string
	processes map[string]*cluster.Process
}

func startReleasedLoad(t *testing.T, c releasedClients, servers []string) *releasedLoad {
	harness.SkipUnless(t, "curl", "curl", "--version")
	l := &releasedLoad{t: t, dir: t.TempDir(), cli: c.edri, processes: map[string]*cluster.Process{}}
	l.env = []string{"EDRI_URL=" + strings.Join(servers, ","), "EDRI_CONTEXTS=" + l.dir + "/contexts.yaml", "EDRI=" + c.edri, "PYTHONPATH=" + c.pythonSDK}
	// Inside the SDK's folder, a program imports the SDK by its name.
	typeScript := filepath.Join(c.typeScriptSDK, "load.mjs")
	harness.CopySDKFile(t, testdata(t, "load/load.mjs"), typeScript)

	host := l.serve("host", "workflow", "host")
	gateway := l.serve("site", "gateway", "run", testdata(t, "load/site"))
	l.start("go", nil, c.goLoad)
	l.start("python", nil, "python3", testdata(t, "load/load.py"))
	l.start("typescript", nil, "node", typeScript, "typescript")
	l.start("hosted", []string{"EDRI_HOST_URL=" + host}, "node", typeScript, "hosted")
	for _, worker := range workers {
		l.await("the first order of "+worker, func() bool { return l.finishedByClient()[worker] > 0 })
	}
	// These two use the workers' workflows.
	l.start("cli", nil, "sh", testdata(t, "load/load.sh"), "cli", "python")
	l.start("gateway", []string{"GATEWAY=" + gateway}, "sh", testdata(t, "load/load.sh"), "gateway", "go")
	return l
}

func (l *releasedLoad) start(name string, env []string, program string, args ...string) {
	p := cluster.NewProcess(name, filepath.Join(l.dir, name+".log"), program, slices.Concat(l.env, env), args...)
	harness.Must(l.t, p.Start())
	l.processes[name] = p
	l.t.Cleanup(func() {
		if program == "sh" { // a kill would leave its current command running
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			_, _ = p.Terminate(ctx)
		}
		_ = p.Kill() // await reports a process that has exited
		if l.t.Failed() {
			l.t.Logf("end of the log of %s:\n%s", name, harness.Tail(p.LogPath))
		}
	})
}

// serve starts a command of the command line that listens, and returns its URL.
func (l *releasedLoad) serve(name string, args ...string) (url string) {
	free, err := cluster.FreeAddresses(1)
	harness.Must(l.t, err)
	l.start(name, nil, l.cli, append(args, "--listen", free[0])...)
	l.await(name+" to listen", func() bool {
		conn, err := net.Dial("tcp", free[0])
		return err == nil && conn.Close() == nil
	})
	return "http://" + free[0]
}

// await polls a condition. It fails at once if a process has exited.
func (l *releasedLoad) await(what string, holds func() bool) {
	l.t.Helper()
	ctx := harness.Within(l.t, 30*time.Second)
	harness.WaitUntil(l.t, l.t.Context(), func() bool {
		for name, p := range l.processes {
			if !p.Running() {
				l.t.Fatalf("%s has exited:\n%s", name, harness.Tail(p.LogPath))
			}
		}
		if ctx.Err() != nil {
			l.t.Fatalf("waited too long for %s", what)
		}
		return holds()
	})
}

// edri runs the release's command line, which must succeed, and returns its standard output.
func (l *releasedLoad) edri(args ...string) string {
	l.t.Helper()
	cmd := exec.CommandContext(harness.Within(l.t, time.Minute), l.cli, args...)
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = append(os.Environ(), l.env...), &stderr
	out, err := cmd.Output()
	if err != nil {
		l.t.Fatalf("edri %q: %v\n%s", args, err, stderr.String())
	}
	return string(out)
}

// finishedOrders returns the ids of the orders that the clients have reported.
func (l *releasedLoad) finishedOrders() (ids []string) {
	for _, log := range harness.ReadMatching(l.t, l.dir, "*.log") {
		for line := range strings.Lines(log) {
			if id, ok := strings.CutPrefix(line, "finished "); ok && strings.HasSuffix(id, "\n") {
				ids = append(ids, strings.TrimSpace(id))
			}
		}
	}
	return ids
}

func (l *releasedLoad) finishedByClient() map[string]int {
	counts := map[string]int{}
	for _, id := range l.finishedOrders() {
		client, _, _ := strings.Cut(id, "-")
		counts[client]++
	}
	return counts
}
