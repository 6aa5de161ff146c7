package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
)

func withNumbers(t *testing.T, level uint32) *plant {
	p, _ := setup(t)
	p.Apply(core.FeatureCommit(level, 0))
	p.Must(defineOp(&edriv1.DefineWorkflow{Name: "renew", Version: 1, Attributes: []*edriv1.WorkflowAttribute{{Name: "n", Type: edriv1.WorkflowAttribute_NUMBER}}}))
	return p
}

func (p *plant) beginWithNumber(id, n string) (stored string) {
	return string(p.detailsOf(p.begin(&edriv1.StartRun{Id: id, Type: "renew", Attributes: `{"n":` + n + `}`})).Attributes)
}

// idsOrCode returns the sorted ids of the runs that match, or the error's code.
func (p *plant) idsOrCode(filter string) string {
	v := p.View()
	defer v.Close()
	page, _, err := List(v, time.Time{}, filter, 100, "")
	if err != nil {
		return string(event.CodeOf(err))
	}
	var ids []string
	for _, r := range page {
		ids = append(ids, r.ID)
	}
	slices.Sort(ids)
	return strings.Join(ids, "")
}

func TestWholeNumbersAreExact(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const ids = "abcdefghijklm"
	rising := strings.Fields(`-9223372036854775808 -9223372036854775807 0.1 9007199254740992 9007199254740993 999999999999999999 1000000000000000000
		1541815603606036481 1541815603606036482 18446744073709551615 18446744073709551616 340282366920938463463374607431768211455 1e+300`)
	p := withNumbers(t, feature.ExactNumbers)
	for i, n := range rising {
		equal(t, "stored", p.beginWithNumber(ids[i:i+1], n), `{"n":`+n+`}`)
	}
	for i, n := range rising {
		for op, want := range map[string]string{"=": ids[i : i+1], "!=": ids[:i] + ids[i+1:], "<": ids[:i], "<=": ids[:i+1], ">": ids[i+1:], ">=": ids[i:]} {
			filter := fmt.Sprint("n ", op, " ", n)
			equal(t, filter, p.idsOrCode(filter), want)
		}
	}
	p.mustStep("a", attributesRecord(`{"n":1541815603606036483}`))
	equal(t, "in", p.idsOrCode("n in (1541815603606036483, 1541815603606036481, 1e18)"), "agh")
	equal(t, "key in a queue", string(queues.KeyOf(attr.NumberValue("9007199254740993", 1<<53))), "9007199254740993")
}

func TestAFilterDoesNotGuessARoundedNumber(t *testing.T) {
	t.Parallel()
	p := withNumbers(t, feature.ExactNumbers-1)
	equal(t, "stored", p.beginWithNumber("a", "1541815603606036482"), `{"n":1.5418156036060365e+18}`)
	p.Apply(core.FeatureCommit(feature.ExactNumbers, 0))
	p.beginWithNumber("b", "1541815603606036481")
	for filter, want := range map[string]string{
		"n = 1541815603606036481": "check_failed", "n != 1541815603606036481": "check_failed", "n > 1541815603606036481": "check_failed",
		`n = 1541815603606036481 and id != "a"`: "b", "n = 1.5418156036060365e+18": "a", "n > 1541815603606030000": "ab",
	} {
		equal(t, filter, p.idsOrCode(filter), want)
	}
}
