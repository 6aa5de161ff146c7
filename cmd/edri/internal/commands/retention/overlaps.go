package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/warnings"
)

// warnOfOverlaps warns if a rule has no effect once the given rule is set. A rule without prefixes stands for the
// cluster's age limit.
func warnOfOverlaps(ctx context.Context, a *app.App, c *client.Client, set client.RetentionRule) {
	limits, err := c.Retention(ctx, client.Linearizable)
	var rules []client.RetentionRule
	if err == nil {
		rules, err = c.RetentionRules(ctx, client.Linearizable)
	}
	if err != nil {
		a.WarnOperator("could not compare the age with the other retention rules: " + err.Error())
		return
	}
	rules = slices.DeleteFunc(append(rules, client.RetentionRule{Age: limits.Age}), func(r client.RetentionRule) bool {
		return r.StreamPrefix == set.StreamPrefix && r.TypePrefix == set.TypePrefix
	})
	a.Warn(warnings.RetentionOverlap, overlapWarnings(append(rules, set))...)
}

// overlapWarnings names the rules whose events are all deleted earlier by a broader rule.
func overlapWarnings(rules []client.RetentionRule) (found []string) {
	for _, long := range rules {
		for _, short := range rules {
			covers := strings.HasPrefix(long.StreamPrefix, short.StreamPrefix) && strings.HasPrefix(long.TypePrefix, short.TypePrefix)
			if covers && 0 < short.Age && short.Age < long.Age {
				found = append(found, fmt.Sprintf("%s does not keep events for %s: %s deletes them after %s, because the shortest age applies",
					ruleName(long), ageText(long.Age), ruleName(short), ageText(short.Age)))
			}
		}
	}
	return found
}

func ruleName(r client.RetentionRule) string {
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
