package saferules

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// checkSubscription refuses a definition whose selection cannot mean what it says, or that removes a restriction
// without saying so.
func checkSubscription(op uint32, body []byte, stored Stored) error {
	name := string(wire.Find(body, definitionName).Bytes)
	config, before := new(edriv1.SubscriptionConfig), new(edriv1.SubscriptionConfig)
	was := stored.Subscription(name)
	if proto.Unmarshal(wire.Find(body, subscriptionConfig).Bytes, config) != nil || proto.Unmarshal(was, before) != nil {
		return nil
	}
	isCreate := op == ops.CreateSubscription
	if isCreate && wire.Find(body, subscriptionLinked).Value != 0 {
		return nil
	}
	if isCreate && was == nil {
		if err := checkNewName("subscription", name); err != nil {
			return err
		}
	}
	if err := checkSelection(config, before); err != nil {
		return err
	}
	if config.Where != before.Where && config.Version >= before.Version {
		s := event.Subscription{Name: name, Stream: config.Stream, StreamPrefix: config.StreamPrefix, Filter: filterOf(config), Where: config.Where}
		if err := stored.CheckWhere(&s); err != nil {
			return err
		}
	}
	replaces := isCreate && wire.Find(body, subscriptionEnsure).Value != 0 || !isCreate && wire.Find(body, subscriptionForce).Value == 0
	if !replaces || config.Version != before.Version { // apply refuses a lower version
		return nil
	}
	if lacked := lackedRestriction(config, before); lacked != "" {
		return event.Errorf(event.CodeInvalid, "the definition of subscription %s lacks the stored %s; repeat it in the definition, "+
			"or remove it on purpose with a higher version or with edri subscriptions update", name, lacked)
	}
	return nil
}

// checkSelection accepts the parts that the subscription had before, so that a stored subscription stays editable.
func checkSelection(config, before *edriv1.SubscriptionConfig) error {
	selected := map[string][]string{}
	if config.Filter != before.Filter {
		filter := filterOf(config)
		if err := filter.CheckSelects(); err != nil {
			return err
		}
		collectValues(filter, selected)
	}
	if config.Stream != before.Stream || config.StreamPrefix != before.StreamPrefix {
		selected["stream"] = append(selected["stream"], config.Stream, config.StreamPrefix)
	}
	for _, attribute := range slices.Sorted(maps.Keys(selected)) {
		for _, value := range selected[attribute] {
			if begin, ok := strings.CutSuffix(value, "*"); ok {
				return event.Errorf(event.CodeInvalid, "%s %.255q: a * is no wildcard; select by the prefix %.255q", attribute, value, begin)
			}
		}
	}
	return nil
}

// lackedRestriction names a part of the stored definition without which more events, unordered events or unsigned pushes
// would go out.
func lackedRestriction(config, before *edriv1.SubscriptionConfig) string {
	pushes := config.GetTarget().GetPush() != ""
	switch {
	case pushes && config.Target.Secret == "" && before.GetTarget().GetSecret() != "":
		return "secret, so its pushes would not be signed"
	case pushes && config.Target.Headers == "" && before.GetTarget().GetHeaders() != "":
		return "headers of its pushes"
	case config.Where == "" && before.Where != "":
		return "where condition, so it would get more events"
	case config.Stream+config.StreamPrefix == "" && before.Stream+before.StreamPrefix != "":
		return "stream or stream prefix, so it would get more events"
	case dropsOrderingKey(config, before):
		return "ordering key, so its events would be handled in any order"
	}
	is, was := map[string][]string{}, map[string][]string{}
	collectValues(filterOf(config), is)
	collectValues(filterOf(before), was)
	for _, attribute := range slices.Sorted(maps.Keys(was)) {
		if _, isKept := is[attribute]; !isKept {
			return "filter's condition on the " + attribute + ", so it would get more events"
		}
	}
	return ""
}

// dropsOrderingKey reports whether the definition lacks a stored ordering key. A target that signals runs has its run
// id as the default key, so such a key comes and goes with the target.
func dropsOrderingKey(config, before *edriv1.SubscriptionConfig) bool {
	wasDefault := before.GetTarget().GetSignal() != "" && before.OrderingKey == before.Target.RunId
	return before.OrderingKey != "" && !wasDefault && config.OrderingKey == "" && config.GetTarget().GetSignal() == ""
}

// filterOf returns an empty filter for a malformed one, which the router's own check refuses.
func filterOf(config *edriv1.SubscriptionConfig) event.Filter {
	filter, err := event.ParseFilter([]byte(config.Filter))
	if err != nil {
		return event.Filter{}
	}
	return filter
}

// collectValues notes each attribute that a filter compares, with its exact values and prefixes.
func collectValues(f event.Filter, values map[string][]string) {
	for _, pairs := range []map[string]string{f.Exact, f.Prefix} {
		for attribute, value := range pairs {
			values[attribute] = append(values[attribute], value)
		}
	}
	for attribute := range f.Suffix {
		values[attribute] = append(values[attribute], "")
	}
	for _, part := range slices.Concat(f.All, f.Any) {
		collectValues(part, values)
	}
	if f.Not != nil {
		collectValues(*f.Not, values)
	}
}
