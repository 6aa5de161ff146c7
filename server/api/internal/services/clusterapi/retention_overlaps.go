package clusterapi

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/backend"
)

func checkOverlapsNow(s *backend.Service, set core.Rule) error {
	v := s.Config.Node.View()
	defer v.Close()
	return checkOverlaps(v, set)
}

// checkOverlaps refuses an age with which one rule would delete events that a narrower rule is meant to keep. A rule
// without prefixes stands for the cluster's age limit. An overlap that is already stored may get smaller.
func checkOverlaps(v *core.View, set core.Rule) error {
	limits, err := v.Retention()
	if err != nil {
		return err
	}
	rules, err := v.Rules()
	if err != nil {
		return err
	}
	rules = append([]core.Rule{{Age: limits.Age}}, rules...)
	var was core.Rule
	for _, r := range rules {
		if r.StreamPrefix == set.StreamPrefix && r.TypePrefix == set.TypePrefix {
			was = r
		}
	}
	for _, other := range rules {
		switch {
		case other == was:
		case undercuts(set, other) && (was.Age == 0 || set.Age < was.Age):
			return overlapError(set, other)
		case undercuts(other, set) && (was.Age == 0 || set.Age > was.Age):
			return overlapError(other, set)
		}
	}
	return nil
}

// undercuts reports whether a rule deletes all events of a narrower rule earlier than that rule does.
func undercuts(broad, narrow core.Rule) bool {
	covers := strings.HasPrefix(narrow.StreamPrefix, broad.StreamPrefix) && strings.HasPrefix(narrow.TypePrefix, broad.TypePrefix)
	return covers && 0 < broad.Age && broad.Age < narrow.Age
}

func overlapError(broad, narrow core.Rule) error {
	return event.Errorf(event.CodeInvalid, "%s would not keep events for %s: %s deletes them after %s, and the shortest age applies; "+
		"raise the broader age, or lower or remove the narrower rule",
		ruleName(narrow), event.FormatDays(narrow.Age), ruleName(broad), event.FormatDays(broad.Age))
}

func ruleName(r core.Rule) string {
	var parts []string
	if r.StreamPrefix != "" {
		parts = append(parts, "streams "+r.StreamPrefix+"*")
	}
	if r.TypePrefix != "" {
		parts = append(parts, "types "+r.TypePrefix+"*")
	}
	if len(parts) == 0 {
		return "the cluster's age limit"
	}
	return "the rule for " + strings.Join(parts, " and ")
}
