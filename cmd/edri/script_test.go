package main

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/workflows"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"edri":    main,
		"fulfil":  func() { workerMain(fulfilScript) },
		"fulfil2": func() { workerMain(fulfilOtherwise) },
		"fulfil3": func() { workerMain(fulfilNext) },
		"payroll": payrollMain,
		"shop":    shopMain,
		"stranger": func() {
			workerMain(workflows.Define("other", 1, func(workflows.Context, int) (int, error) { return 0, nil }))
		},
	})
}

// The scripts are in testdata/script: a person's commands, and their output. Each has a
// node of its own, whose URL is in EDRI_URL.
func TestScripts(t *testing.T) {
	t.Parallel()
	files := sure(filepath.Glob("testdata/script/*.txtar"))
	if slow.Shortened(t) {
		files = []string{"testdata/script/append_read.txtar", "testdata/script/kv.txtar", "testdata/script/workflow.txtar"}
	}
	testscript.Run(t, testscript.Params{
		Files: files,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"mask": mask, "code": code, "codeuntil": codeUntil, "says": says, "until": until, "define": defineWorkflow, "workflows": workflowWorker, "checkhistories": checkHistories, "securenode": secureNode,
			"everylist": everyList, "innofile": inNoFile, "parkall": parkAll, "archivingnode": archivingNode,
		},
		Setup: func(e *testscript.Env) error {
			url, stop, err := startNode(e.Getenv("WORK"), nil)
			if err != nil {
				return err
			}
			e.Defer(stop)
			e.Setenv("EDRI_URL", url)
			return nil
		},
	})
}

// secureNode runs another node, with the certificates in a folder, until the script ends. Its
// URL is in SECURE, and its data in secure.
//
//	securenode DIR
func secureNode(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: securenode DIR")
	}
	dir := ts.MkAbs("secure")
	ts.Check(os.Mkdir(dir, 0o700))
	url, stop, err := startNode(dir, map[string]string{"tls": ts.MkAbs(args[0])})
	ts.Check(err)
	ts.Defer(stop)
	ts.Setenv("SECURE", url)
}

// startNode runs a cluster of one in this process, with more settings than it needs.
func startNode(dir string, settings map[string]string) (url string, stop func(), err error) {
	raft, err := freeport.Address()
	if err != nil {
		return "", nil, err
	}
	preset := map[string]string{
		"node-id": "n1", "peers": "n1=" + raft, "data-dir": filepath.Join(dir, ".node"),
		"listen": "127.0.0.1:0", "raft-listen": raft,
	}
	maps.Copy(preset, settings)
	e, err := config.Load(config.Sources{Preset: preset})
	if err != nil {
		return "", nil, err
	}
	// The log is shown by a script that fails: cat .log.
	log, err := os.Create(filepath.Join(dir, ".log"))
	if err != nil {
		return "", nil, err
	}
	s, err := server.New(e.Config, server.Options{Logger: server.NewLogger(log, slog.LevelDebug, "text"), Exit: os.Exit})
	if err != nil {
		return "", nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = s.Run(ctx) // scripts check the commands' output
	}()
	stop = func() {
		cancel()
		<-done
		_ = log.Close()
	}
	// The node is this process's own, whatever its certificate says.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()
	asking := &http.Client{Transport: transport}
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for range 2000 {
		resp, err := asking.Get(s.URL() + "/readyz")
		if err == nil {
			_ = resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return s.URL(), stop, nil
			}
		}
		<-again.C
	}
	stop()
	return "", nil, context.DeadlineExceeded
}

// mask replaces texts that differ from run to run: every match of each pattern by its
// name.
//
//	mask FILE NAME=REGEXP...
func mask(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: mask FILE NAME=REGEXP...")
	}
	text := ts.ReadFile(args[0])
	for _, a := range args[1:] {
		name, pattern, _ := strings.Cut(a, "=")
		text = replaceAll(text, pattern, name)
	}
	path := ts.MkAbs("masked")
	ts.Check(os.WriteFile(path, []byte(text), 0o600))
}

// code runs a command whose exit code must be the one given.
//
//	code N COMMAND...
func code(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: code N COMMAND...")
	}
	err := ts.Exec(args[1], args[2:]...)
	if got := exitStatus(err); got != args[0] {
		ts.Fatalf("exit code %s, want %s", got, args[0])
	}
}

// codeUntil runs a command again and again until its exit code is the one given.
//
//	codeuntil N COMMAND...
func codeUntil(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: codeuntil N COMMAND...")
	}
	again := time.NewTicker(50 * time.Millisecond)
	defer again.Stop()
	got := ""
	for range 400 {
		if got = exitStatus(ts.Exec(args[1], args[2:]...)); got == args[0] {
			return
		}
		<-again.C
	}
	ts.Fatalf("exit code %s to the end, want %s", got, args[0])
}

// says runs a command again and again until its output matches a pattern.
//
//	says REGEXP COMMAND...
func says(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: says REGEXP COMMAND...")
	}
	again := time.NewTicker(50 * time.Millisecond)
	defer again.Stop()
	for range 400 {
		ts.Check(ts.Exec(args[1], args[2:]...))
		if matches(ts.ReadFile("stdout"), args[0]) {
			return
		}
		<-again.C
	}
	ts.Fatalf("it never said %q", args[0])
}

// until waits until a file matches a pattern.
//
//	until FILE REGEXP
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: until FILE REGEXP")
	}
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	var text []byte
	for range 2000 {
		var err error
		if text, err = os.ReadFile(ts.MkAbs(args[0])); err == nil && matches(string(text), args[1]) {
			return
		}
		<-again.C
	}
	ts.Fatalf("%s never matched %q:\n%s", args[0], args[1], text)
}

func replaceAll(text, pattern, name string) string {
	return regexp.MustCompile(pattern).ReplaceAllString(text, name)
}

func matches(text, pattern string) bool { return regexp.MustCompile(pattern).MatchString(text) }

func exitStatus(err error) string {
	var exit *exec.ExitError
	switch {
	case err == nil:
		return "0"
	case errors.As(err, &exit):
		return strconv.Itoa(exit.ExitCode())
	}
	return err.Error()
}
