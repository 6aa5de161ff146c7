package core_test

import (
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
)

// options is a set of the fields and enum values that commits have, such as "StartRun.same_workflow".
type options map[string]bool

// completeOptions returns the kept logs, and each large log that has an option which all shorter logs lack.
// It prints the options of the schema that no log has.
func completeOptions(t *testing.T, kept, large []goldenCore) []goldenCore {
	has := options{}
	for _, g := range kept {
		has.addLog(t, g)
	}
	slices.SortFunc(large, func(a, b goldenCore) int { return len(a.Entries) - len(b.Entries) })
	for _, g := range large {
		before := len(has)
		has.addLog(t, g)
		if len(has) > before {
			kept = append(kept, g)
		}
	}
	all := options{}
	all.addSchema((&edriv1.Commit{}).ProtoReflect().Descriptor())
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !has[name] {
			t.Logf("no entry has the option %s", name)
		}
	}
	return kept
}

// addLog adds the options of the commits that have succeeded.
func (o options) addLog(t *testing.T, g goldenCore) {
	for _, e := range g.Entries {
		if e.Configuration {
			continue
		}
		decoded, err := core.DecodeEntry(e.Data)
		if err != nil {
			t.Fatal(err)
		}
		for i, sealed := range decoded.Commits() {
			var c edriv1.Commit
			var r edriv1.CommitResult
			if proto.Unmarshal(sealed, &c) == nil && proto.Unmarshal(e.Results[i], &r) == nil && r.Error == nil {
				o.addMessage(c.ProtoReflect())
			}
		}
	}
}

func (o options) addMessage(m protoreflect.Message) {
	for f, v := range m.Range {
		o[optionName(f)] = true
		switch {
		case f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				o.addValue(f, v.List().Get(i))
			}
		default:
			o.addValue(f, v)
		}
	}
}

func (o options) addValue(f protoreflect.FieldDescriptor, v protoreflect.Value) {
	if f.Message() != nil {
		o.addMessage(v.Message())
	}
	if f.Enum() != nil {
		if value := f.Enum().Values().ByNumber(v.Enum()); value != nil {
			o[optionName(value)] = true
		}
	}
}

// addSchema adds all options that a message can have.
func (o options) addSchema(m protoreflect.MessageDescriptor) {
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		if o[optionName(f)] {
			continue
		}
		o[optionName(f)] = true
		if f.Message() != nil && !f.IsMap() {
			o.addSchema(f.Message())
		}
		for k := 1; f.Enum() != nil && k < f.Enum().Values().Len(); k++ { // a message leaves out the first value
			o[optionName(f.Enum().Values().Get(k))] = true
		}
	}
}

func optionName(d protoreflect.Descriptor) string {
	return string(d.Parent().Name() + "." + d.Name())
}

// The recorder takes whatever the release's tests have applied. So this list says what it must have found.
func TestEntriesOfLevel7HaveEachNewOption(t *testing.T) {
	t.Parallel()
	has := options{}
	for _, g := range readGolden(t, "testdata/entries-20d0eb45.gz") {
		has.addLog(t, g)
	}
	for _, name := range []string{
		"Op.dismiss_subscription_losses", "Op.dismiss_link_losses", "DismissLosses.numbers", "SubscriptionConfig.on_loss",
		"Op.declare_queue", "Op.reset_queue",
		"Op.answer_changes", "AnswerChanges.deploy_within", "ChangeAnswer.renamed_to", "Work.SAME", "Work.OTHER", "Work.UNKNOWN",
		"Commit.after_success", "Append.fail_if_duplicate",
		"AppendLater.id_per_time", "AppendLater.delay", "CancelLater.missing_ok",
		"StartRun.same_workflow", "SubscriptionTarget.same_workflow",
		"SignalRun.follow", "UpdateRun.follow", "CancelRun.follow", "UpdateRun.same_name",
		"AdvanceRun.grace_period", "OnClose.DEFAULT", "StartChildRun.wait_for_id",
		"ResetRun.accept", "StartBulkRepair.cutoff", "Kind.RESTART",
	} {
		if !has[name] {
			t.Errorf("no commit with %s has succeeded", name)
		}
	}
}
