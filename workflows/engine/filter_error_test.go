package engine

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
)

func TestRunsAreFoundByTheirError(t *testing.T) {
	t.Parallel()
	now := new(int64)
	p := newPlant(t, now)
	p.define("order", 1)
	for id, failure := range map[string]string{"a": "sold out", "b": "late", "c": ""} {
		p.begin(&edriv1.StartRun{Id: id, Type: "order"})
		if failure == "" {
			p.mustStep(id, completeRecord("1"))
			continue
		}
		text := fmt.Sprintf(`{"type":%q,"message":"m"}`, failure)
		p.mustStep(id, &edriv1.RunRecord{Kind: "failed", Time: 1, Data: `{"error":` + text + `}`, Do: &edriv1.RunRecord_End{
			End: &edriv1.EndRun{Status: edriv1.RunStatus_FAILED, Error: text},
		}})
	}
	found := func(filter string) (ids string) {
		v := p.Core.View()
		defer v.Close()
		page, _, err := List(v, time.Unix(0, *now), filter, 10, "")
		if err != nil {
			t.Fatalf("%s: %v", filter, err)
		}
		for _, r := range page {
			ids += r.ID
		}
		return ids
	}
	if got := found(`error = "sold out"`) + " " + found(`status = "failed" and not (error prefix "sold")`) + " " + found(`type = "order" and error != "late" and error != "sold out"`); got != "a b c" {
		t.Errorf("found %q", got)
	}
	if got := found(`exists error and id != "a"`) + " " + found(`exists ended and not exists error`) + " " + found(`exists waits_in`); got != "b c " {
		t.Errorf("with exists: found %q", got)
	}
	// The words of the language are valid names of attributes.
	p.Must(defineOp(&edriv1.DefineWorkflow{Name: "odd", Version: 1, Attributes: []*edriv1.WorkflowAttribute{{Name: "exists"}, {Name: "null"}}}))
	p.begin(&edriv1.StartRun{Id: "e", Type: "odd", Attributes: `{"exists":"x","null":"y"}`})
	if got := found(`exists = "x" and exists in ("x") and exists prefix "x" and null = "y" and exists exists`); got != "e" {
		t.Errorf("with attributes named exists and null: found %q", got)
	}
	// An attribute of that name wins.
	p.Must(defineOp(&edriv1.DefineWorkflow{Name: "other", Version: 1, Attributes: []*edriv1.WorkflowAttribute{{Name: "error"}}}))
	p.begin(&edriv1.StartRun{Id: "d", Type: "other", Attributes: `{"error":"late"}`})
	if got := found(`error = "late"`); got != "d" {
		t.Errorf("with a declared attribute: found %q", got)
	}
}
