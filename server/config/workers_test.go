package config

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

const workersFile = `
flush-interval: 1ms
workers:
  - name: billing
    filter: {all: [{exact: {type: order.placed}}, {not: {prefix: {subject: "1"}}}]}
    from: first
    ordering-key: stream
    max-deliver: 5
    backoff: [1s, 1m]
    max-hold-age: 36h
    max-hold-bytes: 2GiB
    version: 2
    command: [python3, billing.py, "--tax=20"]
    env: [REGION=north, EMPTY=]
    dir: workers
    instances: 2
    concurrency: 4
    timeout: 1m
  - name: mail
    subscription: outbox
    command: [./mail]
  - name: audit
    filter: '{"prefix":{"type":"order."}}'
    command: [audit]
  - {name: all, filter: {}, from: now, command: [all]}
`

func TestWorkersAreReadFromTheFile(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	e, err := Load(sources(t, workersFile, nil, nil))
	if err != nil {
		t.Fatal(err)
	}
	want := []Worker{
		{Name: "billing", Start: managers.Start{First: true}, Timeout: time.Minute, Subscription: event.Subscription{
			Name: "billing", OrderingKey: "stream", MaxDeliver: 5, Version: 2, Backoff: []time.Duration{time.Second, time.Minute},
			MaxHoldAge: 36 * time.Hour, MaxHoldBytes: 2 << 30,
			Filter: event.Filter{All: []event.Filter{
				{Exact: map[string]string{"type": "order.placed"}},
				{Not: &event.Filter{Prefix: map[string]string{"subject": "1"}}},
			}},
		}, Process: managers.Process{
			Command: []string{"python3", "billing.py", "--tax=20"}, Env: []string{"REGION=north", "EMPTY="},
			Dir: "workers", Instances: 2, Concurrency: 4,
		}},
		{Name: "mail", Subscription: event.Subscription{Name: "outbox"}, Existing: true, Process: managers.Process{Command: []string{"./mail"}}},
		{Name: "audit", Subscription: event.Subscription{Name: "audit", Filter: event.Filter{Prefix: map[string]string{"type": "order."}}},
			Process: managers.Process{Command: []string{"audit"}}},
		{Name: "all", Start: managers.Start{Now: true}, Subscription: event.Subscription{Name: "all"}, Process: managers.Process{Command: []string{"all"}}},
	}
	if !reflect.DeepEqual(e.Workers, want) {
		t.Errorf("got  %+v\nwant %+v", e.Workers, want)
	}
	var printed bytes.Buffer
	if err := e.WriteYAML(&printed); err != nil {
		t.Fatal(err)
	}
	again, err := Load(sources(t, printed.String(), nil, nil))
	if err != nil {
		t.Fatalf("%v, of:\n%s", err, &printed)
	}
	if !reflect.DeepEqual(again.Config, e.Config) {
		t.Errorf("what was printed is read as\n%+v, want\n%+v", again.Config, e.Config)
	}
}

func TestWorkersThatAreWrongAreRefusedWithTheirLine(t *testing.T) {
	t.Parallel()
	for want, lines := range map[string]string{
		`:2: workers is not a list`:                                     "workers: 7",
		`:3: a worker must be lines of KEY: VALUE`:                      "workers:\n- billing",
		`:4: unknown key "comand" of a worker, want one of ack-wait, b`: "workers:\n- name: a\n  comand: [x]",
		`:4: name appears twice`:                                        "workers:\n- name: a\n  name: b",
		`:3: a worker has no name`:                                      "workers:\n- command: [x]",
		`:3: worker a: invalid: the process has no command`:             "workers:\n- name: a",
		`:4: command is not a list`:                                     "workers:\n- name: a\n  command: x y",
		`:4: env must be a list of plain values`:                        "workers:\n- name: a\n  env: [{A: b}]",
		`:3: worker a: invalid: environment "A": is not NAME=VALUE`:     "workers:\n- name: a\n  command: [x]\n  env: [A]",
		`:4: instances 300 must be from 1 to 256`:                       "workers:\n- name: a\n  instances: 300",
		`:4: timeout "soon" is not a duration`:                          "workers:\n- name: a\n  timeout: soon",
		`:4: filter invalid: filter: the dialect`:                       "workers:\n- name: a\n  filter: {exactly: {type: b}}",
		`:4: from "last": must be first or now`:                         "workers:\n- name: a\n  from: last",
		`add a filter or remove from`:                                   "workers:\n- name: a\n  from: now",
		`:4: filter has no value`:                                       "workers:\n- name: a\n  filter:",
		`:5: worker a appears twice, first at line 3`:                   "workers:\n- name: a\n  command: [x]\n- name: a\n  command: [x]",
		`:3: worker a: without a filter`:                                "workers:\n- name: a\n  version: 2",
		`add a filter or remove max-hold-age`:                           "workers:\n- name: a\n  max-hold-age: 1h",
		`:4: max-hold-age 1ms must be from 1s to`:                       "workers:\n- name: a\n  max-hold-age: 1ms",
		`:4: max-hold-bytes "much" is not a size`:                       "workers:\n- name: a\n  max-hold-bytes: much",
		`:4: max-hold-bytes 4KiB must be from 1MiB to`:                  "workers:\n- name: a\n  max-hold-bytes: 4KiB",
		`:4: backoff 8d must be from 0s to 7d`:                          "workers:\n- name: a\n  backoff: [1s, 8d]",
		`:4: backoff "soon" is not a duration`:                          "workers:\n- name: a\n  backoff: soon",
		`:4: priority 101 must be from -100 to 100`:                     "workers:\n- name: a\n  priority: 101",
		`:4: description is not a plain value`:                          "workers:\n- name: a\n  description: [x]",
		`:4: workers appears twice`:                                     "workers:\n- {name: a, command: [x]}\nworkers: []",
		`:3: worker a: manager a: invalid: ordering key`:                "workers:\n- {name: a, command: [x], filter: {}, ordering-key: color}",
	} {
		_, err := Load(sources(t, "\n"+lines+"\n", nil, nil))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q:\ngot  %v\nwant %s", lines, err, want)
		}
	}
}

func TestAFileWithoutWorkersHasNone(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "edri.yaml")
	if err := os.WriteFile(path, []byte("workers:\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := readFile(path)
	if err != nil || len(f.workers) != 0 {
		t.Errorf("got %v, %v", f.workers, err)
	}
}

// The manual names each key: the worker's own keys, and the settings of its subscription.
func TestTheGuideHasEveryKeyOfAWorker(t *testing.T) {
	t.Parallel()
	var documented []string
	for page, title := range map[string]string{"reference/configuration.md": "Workers", "guides/delivery/subscriptions.md": "Settings"} {
		manual, err := guide.Text("../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		_, chapter, _ := strings.Cut(string(manual), "\n## "+title+"\n")
		chapter, _, _ = strings.Cut(chapter, "\n## ")
		for line := range strings.Lines(chapter) {
			cells := strings.Split(line, "|")
			if len(cells) < 3 {
				continue
			}
			keys := cells[1]
			if page == "guides/delivery/subscriptions.md" {
				keys = cells[2]
			}
			for _, match := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(keys, -1) {
				documented = append(documented, match[1])
			}
		}
	}
	slices.Sort(documented)
	if want := workerKeys(); !slices.Equal(documented, want) {
		t.Errorf("the guide has %q, want %q", documented, want)
	}
}
