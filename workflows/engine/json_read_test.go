package engine

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Apply must not depend on the version of the library by which a node was built.
func TestEngineDoesNotImportEncodingJSON(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	files, err := filepath.Glob("*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	inner, err := filepath.Glob("internal/*/*.go")
	if err != nil || len(inner) == 0 {
		t.Fatal(inner, err)
	}
	for _, name := range append(files, inner...) {
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range f.Imports {
			if path, _ := strconv.Unquote(spec.Path.Value); strings.HasPrefix(path, "encoding/json") && !strings.HasSuffix(name, "_test.go") {
				t.Errorf("%s imports %s", name, path)
			}
		}
	}
}

// JSON that readers read differently is refused where apply would have to read it.
func TestJSONThatReadersDifferInIsRefused(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	advance := func(r *edriv1.RunRecord) *edriv1.Op {
		return advanceRunOp(&edriv1.AdvanceRun{Id: "o", Advance: 1, Records: []*edriv1.RunRecord{r}})
	}
	for _, text := range []string{
		`{"total":1,"total":1}`, `{"total":1,"tot\u0061l":1}`, `{"customer":"\ud800"}`, `{"customer":"a\ude00b"}`, `{"\ud800":"x"}`, `{"total":1e400}`, `{"total":-1e309}`,
		`[]`, `null`, `"x"`, `{}{}`, `{"customer":` + strings.Repeat("[", limits.MaxNesting) + strings.Repeat("]", limits.MaxNesting) + `}`,
	} {
		start := &edriv1.StartRun{Id: "o", Type: "order", Attributes: text}
		for _, op := range []*edriv1.Op{startRunOp(start), advance(attributesRecord(text)), advance(childRecord(1, start, 0)), advance(continueRecord(&edriv1.StartRun{Attributes: text}))} {
			if got := p.refused(op); got != event.CodeInvalid {
				t.Errorf("%s in %.100v: %q", text, op, got)
			}
		}
		if text == `null` { // as a match: any event
			continue
		}
		if got := p.refused(advance(awaitRecord(1, "news", text, ""))); got != event.CodeInvalid {
			t.Errorf("%s to be matched: %q", text, got)
		}
	}
	equal(t, "a pair", p.refused(startRunOp(&edriv1.StartRun{Id: "o", Type: "order", Attributes: `{"customer":"\ud83d\ude00","total":-0.0e1}`})), "")
	for _, text := range []string{"{\"customer\":\"\xff\"}", "{\"\xff\":\"x\"}"} { // the generated code writes none
		equal(t, "not UTF-8", event.CodeOf(runop.CheckAttributes([]byte(text))), event.CodeInvalid)
		equal(t, "not UTF-8 to be matched", event.CodeOf(runop.CheckAwait(runop.AwaitEvent{Seq: 1, Type: []byte("news"), Match: []byte(text)})), event.CodeInvalid)
	}
}

// enter executes a commit that is in the log, whatever a node says of it today.
func (p *plant) enter(op *edriv1.Op) *edriv1.CommitResult {
	p.Helper()
	b, err := proto.Marshal(&edriv1.Commit{Ops: []*edriv1.Op{op}})
	if err != nil {
		p.Fatalf("encode: %v", err)
	}
	return p.Apply(core.SealCommit(nil, b, core.CommitInfo{}, 0))
}

// Commands that were accepted once have the same effect for ever.
func TestJSONInTheLogIsReadAsBefore(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	number := p.enter(startRunOp(&edriv1.StartRun{Id: "o-1", Type: "order",
		Attributes: ` {"total":"x","total":2,"customer":"\ud800 \ud83d\ude00","due":"2026-01-02T3:04:05,5+01:00","rush":null,"rush":true} `,
	})).Results[0].GetRunStarted().GetNumber()
	equal(t, "attributes", string(p.detailsOf(number).Attributes), `{"customer":"`+"\ufffd \U0001F600"+`","due":"2026-01-02T02:04:05.5Z","rush":true,"total":2}`)
	advance := func(records ...*edriv1.RunRecord) *edriv1.Op {
		r := p.run("o-1")
		return advanceRunOp(&edriv1.AdvanceRun{Id: "o-1", Advance: r.Advance + 1, Nonce: 1, Records: records})
	}
	if r := p.enter(advance(attributesRecord(`{"total":3,"total":null,"rush":false}`),
		awaitRecord(1, "news", `{"/a":"1","/a":"\udc00","/b":null}`, ""), awaitRecord(2, "news", `null`, ""))); r.Error != nil {
		t.Fatal(r.Error)
	}
	equal(t, "changed", string(p.detailsOf(number).Attributes), `{"customer":"`+"\ufffd \U0001F600"+`","due":"2026-01-02T02:04:05.5Z","rush":false}`)
	p.Must(appendEvent("s", cloudEvent("1", "news", "", `{"a":"x","b":"","a":"\ud800"} what is behind it`)))
	equal(t, "entries", p.run("o-1").Unread, 2)
}

// The errors of apply are in edri's own words, and the same on each node.
func TestApplyHasItsOwnWords(t *testing.T) {
	t.Parallel()
	p, _ := setup(t)
	for attributes, want := range map[string]string{
		`{"größe\u0001\u00ad":1}`: `attributes: workflow order declares no attribute "gr\u00f6\u00dfe\x01\u00ad"`,
		`{"due":"\u00admorgen"}`:  `attribute due: "\u00admorgen" is no time of RFC 3339`,
		`{"total":1e400}`:         `attribute total: is beyond what a number can be`,
		`{"total":[1e400]}`:       `attribute total: is no number`,
		`[1`:                      `attributes: is no JSON object`,
		`{"a":1}}`:                `attributes: is no JSON object`,
		"{\"customer\":\"\x01\"}": `attributes: is no JSON object`,
	} {
		equal(t, attributes, p.enter(startRunOp(&edriv1.StartRun{Id: "o", Type: "order", Attributes: attributes})).GetError().GetMessage(), want)
	}
	number := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
	for _, match := range []string{`[]`, `{"a":1}`, `{"a"`} {
		r := p.enter(advanceRunOp(&edriv1.AdvanceRun{Id: "o-1", Number: number, Advance: 1, Records: []*edriv1.RunRecord{awaitRecord(1, "news", match, "")}}))
		equal(t, match, r.GetError().GetMessage(), "match: is no JSON object of texts")
	}
	equal(t, "waits", p.count(rows.KindAwait), 0)
}
