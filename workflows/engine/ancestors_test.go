package engine

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

func (p *plant) detailsRowOf(id string) rows.Details {
	p.Helper()
	number := p.run(id).Number
	v := p.Core.View()
	defer v.Close()
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindDetails, number))
	if err != nil {
		p.Fatalf("read the details of %s: %v", id, err)
	}
	d, err := rows.ParseDetails(bytes.Clone(row)) // the row is valid only while the view is open
	if err != nil {
		p.Fatalf("parse the details of %s: %v", id, err)
	}
	return d
}

// ancestorsOf lists the ancestors that a run has recorded, as ID/origin.
func (p *plant) ancestorsOf(id string) string {
	d := p.detailsRowOf(id)
	var names []string
	for id, origin := range d.EachAncestor {
		names = append(names, fmt.Sprintf("%s/%d", id, origin))
	}
	return strings.Join(names, " ")
}

func TestAChildKeepsTheOriginOfItsParentThroughARetry(t *testing.T) {
	t.Parallel()
	o := setupOfficeAt(t, feature.Owners)
	o.begin(&edriv1.StartRun{Id: "parent", Type: "order"})
	child := childRecord(1, &edriv1.StartRun{Id: "child", Type: "order"}, edriv1.StartChildRun_ABANDON)
	child.Data = `{"seq":1,"name":"child"}`
	o.mustStep("parent", child)
	origin := o.run("parent").Number
	o.failByStep("parent")
	o.Must(o.plannedRetry("parent"))
	equal(t, "the new parent", string(o.detailsRowOf("child").Parent), fmt.Sprint("parent/", o.run("parent").Number))
	equal(t, "the ancestors", o.ancestorsOf("child"), fmt.Sprint("parent/", origin))
	o.Must(terminateRun("parent", "")) // which deletes the work that the retry has kept
}

func TestAVeryDeepChildRecordsItsParentAndTheHighestAncestors(t *testing.T) {
	t.Parallel()
	p, _ := setupNewCluster(t)
	p.begin(&edriv1.StartRun{Id: "0", Type: "order"})
	const depth = rows.MaxAncestors + 3
	var want []string
	for i := range depth {
		id := fmt.Sprint(i)
		p.mustStep(id, childRecord(1, &edriv1.StartRun{Id: fmt.Sprint(i + 1), Type: "order"}, edriv1.StartChildRun_ABANDON))
		if i < rows.MaxAncestors-1 || i == depth-1 {
			want = append(want, fmt.Sprintf("%s/%d", id, p.run(id).Number))
		}
	}
	equal(t, "the ancestors", p.ancestorsOf(fmt.Sprint(depth)), strings.Join(want, " "))
}
