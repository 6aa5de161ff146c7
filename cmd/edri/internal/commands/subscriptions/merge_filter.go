package subscriptions

import (
	"maps"
	"slices"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// mergeFilter returns the given filter, together with the stored conditions on the attributes that no flag names.
func mergeFilter(flags *pflag.FlagSet, stored, given event.Filter) (event.Filter, error) {
	if flags.Changed("filter") {
		return given, nil
	}
	isNamed := func(attribute string) bool {
		return attribute == "type" && flags.Changed("type-prefix") || slices.Contains([]string{"type", "source", "subject"}, attribute) && flags.Changed(attribute)
	}
	var kept []event.Filter
	for _, condition := range conditionsOf(stored) {
		attributes := attributesOf(condition)
		switch others := slices.DeleteFunc(slices.Clone(attributes), isNamed); len(others) {
		case len(attributes):
			kept = append(kept, condition)
		case 0:
		default:
			return given, cli.Usagef("a condition of the stored filter also compares the %s; give the whole new filter with --filter", others[0])
		}
	}
	if len(kept) == 0 {
		return given, nil
	}
	return event.Filter{All: append(conditionsOf(given), kept...)}, nil
}

// conditionsOf splits a filter into conditions that must all hold.
func conditionsOf(f event.Filter) (conditions []event.Filter) {
	for _, part := range f.All {
		conditions = append(conditions, conditionsOf(part)...)
	}
	for _, name := range slices.Sorted(maps.Keys(f.Exact)) {
		conditions = append(conditions, event.Filter{Exact: map[string]string{name: f.Exact[name]}})
	}
	for _, name := range slices.Sorted(maps.Keys(f.Prefix)) {
		conditions = append(conditions, event.Filter{Prefix: map[string]string{name: f.Prefix[name]}})
	}
	for _, name := range slices.Sorted(maps.Keys(f.Suffix)) {
		conditions = append(conditions, event.Filter{Suffix: map[string]string{name: f.Suffix[name]}})
	}
	if f.Any != nil || f.Not != nil {
		conditions = append(conditions, f)
	}
	return conditions
}

func attributesOf(f event.Filter) (names []string) {
	for _, pairs := range []map[string]string{f.Exact, f.Prefix, f.Suffix} {
		names = slices.AppendSeq(names, maps.Keys(pairs))
	}
	for _, part := range slices.Concat(f.All, f.Any) {
		names = append(names, attributesOf(part)...)
	}
	if f.Not != nil {
		names = append(names, attributesOf(*f.Not)...)
	}
	return names
}
