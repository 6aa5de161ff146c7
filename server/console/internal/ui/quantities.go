package ui

import (
	"net/url"
	"regexp"
	"strings"
)

// quantityFields are the parameters and fields that take a number, a time or a duration.
var quantityFields = []string{
	"at", "since", "until", "from", "to", "before", "ttl", "expires-in",
	"at-once", "at-once-per-key", "rate", "rate-per-key", "per", "weight",
}

var (
	shownNumber   = regexp.MustCompile(`^\d{1,3}(,\d{3})+$`)
	shownDuration = regexp.MustCompile(`^([\d,.]+) (ms|s|m|h|d)(?:in)?(?: ago)?$`)
)

// WithPlainQuantities rewrites quantities that were copied from a page, such as "1,234" or "5 min ago", as the API and
// the command line take them. It changes and returns values.
func WithPlainQuantities(values url.Values) url.Values {
	for _, name := range quantityFields {
		if values.Has(name) {
			values.Set(name, plainQuantity(strings.TrimSpace(values.Get(name))))
		}
	}
	for _, name := range []string{"at", "since", "until"} {
		if values.Get(name) == "now" {
			values.Set(name, "0s")
		}
	}
	return values
}

func plainQuantity(text string) string {
	if shownNumber.MatchString(text) {
		return strings.ReplaceAll(text, ",", "")
	}
	if found := shownDuration.FindStringSubmatch(text); found != nil {
		return strings.ReplaceAll(found[1], ",", "") + found[2]
	}
	return text
}
