package core_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// A long history of which much is retained no more, so that files go.
func TestRetentionAgreesWithModelThroughCrashes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) { agreesThroughCrashes(t, rt, drawLongScenario(rt)) })
}

// drawLongScenario makes entries of new events, with bounds between them.
func drawLongScenario(t *rapid.T) scenario {
	m := newModel()
	var s scenario
	entry := func(commit []byte, want string) {
		h := core.EntryHeader{Feature: 1, Epoch: epoch, Now: 1, Stamp: int64(len(s.entries))}
		s.entries = append(s.entries, core.EncodeEntry(h, [][]byte{commit}))
		s.wants = append(s.wants, []string{want})
	}
	entry(core.LeadCommit("n1", epoch, 0), "0: ok")
	for range rapid.IntRange(20, 60).Draw(t, "entries") {
		if rapid.IntRange(0, 5).Draw(t, "bound") == 0 {
			entry(drawBound(t, m))
			continue
		}
		c := &edriv1.Commit{}
		for i := range rapid.IntRange(1, 6).Draw(t, "ops") {
			stream := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "stream")
			c.Ops = append(c.Ops, add(stream, fmt.Sprint(len(s.entries), ".", i)))
		}
		entry(seal(t, c), m.apply(c))
	}
	s.streams, s.readable = m.heads(), m.readable()
	return s
}

// drawBound draws a change of retention or of a rule of it, a step of one, or a purge of a stream.
func drawBound(t *rapid.T, m *model) (commit []byte, want string) {
	p := rapid.IntRange(1, len(m.journal)+2).Draw(t, "bound at")
	rule := core.Rule{StreamPrefix: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "rule"), Through: event.Position(p)}
	rule.Age = time.Duration(rapid.IntRange(0, 2).Draw(t, "age"))
	switch rapid.IntRange(0, 4).Draw(t, "kind of bound") {
	case 0, 1:
		return core.RetainCommit(event.Position(p), 0), m.retain(p)
	case 2:
		return core.SetRuleCommit(rule, 0), m.setRule(rule.StreamPrefix, rule.Age)
	case 3:
		rule.Age = max(rule.Age, 1)
		return core.PassRulesCommit([]core.Rule{rule}, 0), m.passRule(rule.StreamPrefix, rule.Age, p)
	}
	stream := rapid.SampledFrom([]string{"a", "b", "none"}).Draw(t, "purge")
	before := rapid.IntRange(1, 8).Draw(t, "before")
	return core.PurgeCommit(stream, event.Revision(before), event.Position(p), 0), m.purge(stream, before, p)
}
