package sdk_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// sampleEvent is an event of the manual's sample. Most ways to write it know a stream, and set no subject.
type sampleEvent struct {
	Stream string         `json:"subject"`
	Type   string         `json:"type"`
	Time   time.Time      `json:"time"`
	Data   map[string]any `json:"data"`
	line   string
}

const (
	pythonSampleWriter = `import json, sys, edri
with edri.Client() as client:
    for e in json.load(sys.stdin):
        client.append(e["subject"], edri.Event(e["type"], e["data"], attributes={"time": e["time"]}))`
	typeScriptSampleWriter = `import { json } from "node:stream/consumers";
import { Client } from "edri";
const client = new Client();
for (const e of await json(process.stdin)) {
  await client.append(e.subject, { type: e.type, data: e.data, attributes: { time: e.time } });
}`
)

func TestEachQueryOfTheManualWorksOnEventsFromEveryWriter(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	_, sdk := compileTypeScriptSDK(t)
	queries := queriesOfTheManual(t)
	w := sampleWriter{events: readSample(t)}
	want := w.answers(t, (*sampleWriter).importCloudEvents, queries)
	for name, write := range map[string]func(*sampleWriter){
		"Go":     (*sampleWriter).appendInGo,
		"Python": func(w *sampleWriter) { runWriter(w.T, w.url, sdk, w.events, "python3", "-c", pythonSampleWriter) },
		"TypeScript": func(w *sampleWriter) {
			runWriter(w.T, w.url, sdk, w.events, "node", "--input-type=module", "-e", typeScriptSampleWriter)
		},
		"CSV":                    func(w *sampleWriter) { w.importCSV("--stream-column", "of") },
		"CSV with one stream":    func(w *sampleWriter) { w.importCSV("--stream", "all", "--subject-column", "of") },
		"JSON records":           (*sampleWriter).importRecords,
		"HTTP":                   (*sampleWriter).post,
		"command line, no times": (*sampleWriter).appendByCommand,
	} {
		t.Run(name, func(t *testing.T) {
			for i, got := range w.answers(t, write, queries) {
				isSQL := strings.HasPrefix(queries[i], "edri sql ")
				switch {
				case strings.HasSuffix(name, "no times") && strings.Contains(queries[i], "time"):
					if isSQL && (strings.Count(got, "\n") < 2 || strings.Contains(got, "NULL")) {
						t.Errorf("%s\ngot\n%s\nwant rows without nulls", queries[i], got)
					}
				case want[i] == "", isSQL && got != want[i], strings.Count(got, "\n") != strings.Count(want[i], "\n"):
					t.Errorf("%s\ngot\n%s\nwant\n%s", queries[i], got, want[i])
				}
			}
		})
	}
}

// queriesOfTheManual returns the commands that ask about the sample. The other queries ask about edri's own events.
func queriesOfTheManual(t *testing.T) (queries []string) {
	for _, chapter := range harness.ChaptersOfPages(t, "../docs/guides/events/history.md", harness.ReadModelsPage) {
		if slices.ContainsFunc(chapter.Blocks, func(b guide.Block) bool { return strings.Contains(strings.Join(b.Lines, "\n"), "./bin/orders") }) {
			continue
		}
		for _, command := range chapter.Commands() {
			asks := strings.HasPrefix(command, "edri sql ") || strings.HasPrefix(command, "edri events ") && !strings.Contains(command, " import ")
			if asks && !strings.Contains(command, "$past") && !strings.Contains(command, "from steps") && !strings.Contains(command, "from runs") {
				queries = append(queries, command)
			}
		}
	}
	if len(queries) < 12 {
		t.Fatalf("found only the queries %q", queries)
	}
	return queries
}

// readSample returns a few events of the sample, among which each query finds something.
func readSample(t *testing.T) (events []sampleEvent) {
	text, err := os.ReadFile("../examples/events.ndjson")
	harness.Must(t, err)
	counts := map[string]int{}
	for line := range strings.Lines(string(text)) {
		e := sampleEvent{line: line}
		harness.Must(t, json.Unmarshal([]byte(line), &e))
		reason := e.Stream
		switch celsius, _ := e.Data["celsius"].(float64); {
		case celsius > 68 && strings.HasSuffix(e.Type, "reading"):
			reason = "hot"
		case e.Time.Format("15:04") == "09:00" && strings.HasSuffix(e.Type, "reading"):
			reason = "at nine"
		case !slices.Contains([]string{"order/1215", "order/1204", "order/1078"}, e.Stream):
			continue
		}
		counts[reason]++
		if counts[reason] <= 4 {
			events = append(events, e)
		}
	}
	return events
}

// sampleWriter writes events to a node of their own.
type sampleWriter struct {
	*testing.T
	url    string
	events []sampleEvent
}

// answers returns the output of each query, which must neither fail nor warn.
func (w sampleWriter) answers(t *testing.T, write func(*sampleWriter), queries []string) (outputs []string) {
	w.T = t
	w.url = harness.Start(t, 1).URLs()[0]
	write(&w)
	s := harness.NewShell(t)
	s.Setenv("EDRI_URL", w.url)
	var commands []string
	for i, query := range queries {
		commands = append(commands, fmt.Sprint(query, " --fail-on-warning >answer", i))
	}
	s.Run(t, commands)
	for i := range queries {
		text, err := os.ReadFile(filepath.Join(s.Dir, fmt.Sprint("answer", i)))
		harness.Must(t, err)
		outputs = append(outputs, string(text))
	}
	return outputs
}

func (w *sampleWriter) importCloudEvents() {
	var file []byte
	for _, e := range w.events {
		file = append(file, e.line...)
	}
	importContent(w.T, w.url, "sample.ndjson", file)
}

func (w *sampleWriter) importCSV(flags ...string) {
	fields := []string{"customer", "item", "total_cents", "celsius"}
	file := []byte("of,kind,at," + strings.Join(fields, ",") + "\n")
	for _, e := range w.events {
		file = fmt.Appendf(file, "%s,%s,%s", e.Stream, e.Type, e.Time.Format(time.RFC3339Nano))
		for _, field := range fields {
			file = fmt.Appendf(file, ",%s", strings.TrimPrefix(jsonText(w.T, e.Data[field]), "null"))
		}
		file = append(file, '\n')
	}
	importContent(w.T, w.url, "sample.csv", file, append(flags, "--type-column", "kind", "--time-column", "at")...)
}

func (w *sampleWriter) importRecords() {
	var file []byte
	for _, e := range w.events {
		record := map[string]any{"about": map[string]any{"name": e.Stream}, "kind": e.Type, "at": e.Time}
		maps.Copy(record, e.Data)
		file = fmt.Appendln(file, jsonText(w.T, record))
	}
	importContent(w.T, w.url, "sample.jsonl", file, "--stream-column", "about.name", "--type-column", "kind", "--time-column", "at")
}

func (w *sampleWriter) appendInGo() {
	api := harness.Connect(w.T, w.url)
	for _, e := range w.events {
		_, err := api.Append(w.Context(), e.Stream, event.ExpectAny, event.Event{
			Source: "/shop", Type: e.Type, Time: e.Time, DataContentType: "application/json", Data: []byte(jsonText(w.T, e.Data)),
		})
		harness.Must(w.T, err)
	}
}

func (w *sampleWriter) appendByCommand() {
	for _, e := range w.events {
		if out := harness.Edri(w.T, w.url, nil, "events", "append", "--stream", e.Stream, "--type", e.Type, "--data", jsonText(w.T, e.Data)); out.Code != 0 {
			w.Fatal(out.Stderr)
		}
	}
}

func (w *sampleWriter) post() {
	for i, e := range w.events {
		body := jsonText(w.T, map[string]any{"specversion": "1.0", "id": fmt.Sprint(i), "source": "/shop", "type": e.Type, "time": e.Time, "data": e.Data})
		response, err := http.Post(w.url+"/v1/events?stream="+e.Stream, "application/cloudevents+json", strings.NewReader(body))
		harness.Must(w.T, err)
		harness.Must(w.T, response.Body.Close())
		if response.StatusCode >= http.StatusMultipleChoices {
			w.Fatalf("post %s: %s", body, response.Status)
		}
	}
}
