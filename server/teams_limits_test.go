package server

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows"
)

// terminatedRun starts and terminates a run, and returns a part of its output.
func (g *gate) terminatedRun(workflow, id string) runoutput.Data {
	g.Helper()
	g.fine(g.admin.Define(g.ctx, workflows.Definition{Name: workflow, Version: 1}))
	started, _, err := g.admin.StartRun(g.ctx, workflows.Start{ID: id, Type: workflow})
	g.fine(err)
	g.must(access.Admin, "Workflows/Terminate", `{"id":"`+id+`"}`)
	history := must[client.Run](g.T)(g.admin.Run(g.ctx, started, client.Linearizable)).History[0]
	origin := runoutput.Origin{Run: started.Number, Call: "1/1", History: []runoutput.Range{{history.From, history.To}}}
	return runoutput.Data{Origin: origin, Try: workflow, Items: []json.RawMessage{[]byte("1")}}
}

func TestAWorkerCannotAddToTheOutputOfALaterRunWithItsID(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.role("red", "work workflows red")
	red, blue := g.terminatedRun("red", "shared"), g.terminatedRun("blue", "shared")
	g.fine(g.as("red").AppendOutput(g.ctx, "output/shared", red.Part()))
	red.Try, red.Origin.History = "second", blue.Origin.History
	codeIs(t, "output with another run's history", g.as("red").AppendOutput(g.ctx, "output/shared", red.Part()), event.CodeDenied)
	for part, err := range g.admin.StoredOutput(g.ctx, client.RunID{ID: "shared"}, "") {
		t.Errorf("blue's run has the output %+v, %v", part, err)
	}
}

func TestWritingOutputGivesNoRightToTheNextOperationsSource(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.fine(g.admin.SetRole(g.ctx, client.Role{Name: "red", Grants: []client.Grant{
		{May: []string{"work"}, Names: map[string][]string{"workflows": {"red"}}},
		{May: []string{"append"}, Names: map[string][]string{"streams": {"*"}, "sources": {"/red"}}},
	}}))
	g.bind("red", "red")
	part := g.terminatedRun("red", "r").Part()
	write := fmt.Sprintf(`{"append":{"stream":"output/r","event":{"id":%q,"source":%q,"type":%q,"specVersion":"1.0","textData":%q}}}`,
		part.ID, part.Source, part.Type, part.Data)
	g.wantAnswer("output alone", g.do("red", write), "appended")
	g.wantAnswer("output and a cancellation", g.do("red", write, `{"cancelLater":{"source":"/blue","id":"1"}}`), "lacks the right.*/blue")
}
