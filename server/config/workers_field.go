package config

import (
	"fmt"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
)

// parseField reads a field of a subscription.
func parseField(f event.SubscriptionField, n *yaml.Node) error {
	if list, ok := f.Value.(*[]time.Duration); ok {
		return parseWaits(list, n, time.Duration(f.Min), time.Duration(f.Max))
	}
	text, err := plainText(n)
	if err != nil {
		return err
	}
	var count int64
	switch v := f.Value.(type) {
	case *string:
		*v = text
	case *int:
		count, err = parseCount(text, f.Min, f.Max)
		*v = int(count)
	case *uint32:
		count, err = parseCount(text, f.Min, f.Max)
		*v = uint32(count)
	case *int64:
		*v, err = parseBytes(text, f.Min, f.Max)
	case *time.Duration:
		*v, err = parseDuration(text, time.Duration(f.Min), time.Duration(f.Max))
	default:
		panic(fmt.Sprintf("field %s: a %T is not read from a file", f.Name, v))
	}
	return err
}

// parseWaits reads durations, as a list or with commas between them.
func parseWaits(list *[]time.Duration, n *yaml.Node, lo, hi time.Duration) error {
	text, err := scalarText(n)
	if err != nil {
		return err
	}
	for item := range strings.SplitSeq(text, ",") {
		wait, err := parseDuration(strings.TrimSpace(item), lo, hi)
		if err != nil {
			return err
		}
		*list = append(*list, wait)
	}
	return nil
}

// fieldYAML returns a field's value as parseField reads it.
func fieldYAML(f event.SubscriptionField) any {
	switch v := f.Value.(type) {
	case *int64:
		return formatBytes(*v)
	case *time.Duration:
		return event.FormatDuration(*v)
	case *[]time.Duration:
		texts := make([]string, len(*v))
		for i, wait := range *v {
			texts[i] = event.FormatDuration(wait)
		}
		return strings.Join(texts, ",")
	}
	return f.Value
}
