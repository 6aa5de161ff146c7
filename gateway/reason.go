package gateway

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
)

const (
	// anyField under errors stands for all fields, and anyRule for all rules.
	anyField = "*"
	anyRule  = "default"
)

// rule is a way in which a field can be wrong.
type rule struct {
	name string // the schema's keyword, if it has one
	// reason matches the reason that programs get. Its group is the rule's limit.
	reason *regexp.Regexp
	// plain replaces a reason that only programmers understand.
	plain string
}

func newRule(name, reason, plain string) rule {
	return rule{name, regexp.MustCompile("(?s)^" + reason + "$"), plain}
}

// fieldRules are tried in their order. Package check and this package write the reasons.
var fieldRules = []rule{
	newRule("required", "is missing|"+reasonEmpty, ""),
	newRule("minLength", `must have at least (\d+) characters`, ""),
	newRule("maxLength", `must have at most (\d+) characters`, ""),
	newRule("pattern", "must match the pattern .*", "is not in the expected format"),
	newRule("pattern", regexp.QuoteMeta(reasonNoName), ""),
	newRule("taken", reasonTaken, ""),
	newRule("wrong", reasonWrong+"|"+reasonNoLogin+"|"+reasonMismatch, ""),
	newRule("enum", "must be one of (.*)", ""),
	newRule("minimum", "must be at least (.*)", ""),
	newRule("maximum", "must be at most (.*)", ""),
	newRule("exclusiveMinimum", "must be more than (.*)", ""),
	newRule("exclusiveMaximum", "must be less than (.*)", ""),
	newRule("multipleOf", "must be a multiple of (.*)", ""),
	newRule("minItems", `must have at least (\d+) items`, ""),
	newRule("maxItems", `must have at most (\d+) items`, ""),
	newRule("type", "must be (?:an? |null).*", ""),
	newRule("const", "must be (.*)", ""),
	newRule(anyRule, "must (?:not )?fit .*|.* under contains", "is not valid"),
}

const reasonEmpty = "must not be empty"

var singular = strings.NewReplacer(" 1 characters", " 1 character", " 1 items", " 1 item")

// ownReasons are the texts under errors in site.yaml, by field and rule.
type ownReasons map[[2]string]string

// ruleNames returns the rules for which site.yaml may have a text.
func ruleNames() []string {
	names := []string{}
	for _, rule := range fieldRules {
		names = append(names, rule.name)
	}
	return slices.Compact(names)
}

// parseReasons reads texts such as {title: "Give a title.", code: {pattern: "Use four digits."}}.
func parseReasons(r reader, of member) ownReasons {
	names := ruleNames()
	own := ownReasons{}
	for _, field := range r.members(of.value) {
		if field.value.Kind != yaml.MappingNode {
			own[[2]string{field.name, anyRule}] = r.text(field)
			continue
		}
		for _, m := range r.members(field.value, names...) {
			own[[2]string{field.name, m.name}] = r.text(m)
		}
	}
	return own
}

// reason tells a visitor why a field is wrong.
type reason struct {
	text string
	// whole: the text makes sense without the field's name before it.
	whole bool
}

// withName returns the reason for a place that is not beside its field.
func (r reason) withName(field string) string {
	if r.whole {
		return r.text
	}
	return field + " " + r.text
}

// reasonFor words the gateway's reason for a visitor.
func (x *exchange) reasonFor(field, given string) reason {
	if texts := x.fields[field].texts; len(texts) == 1 && strings.TrimSpace(texts[0]) == "" && given != "is unknown" {
		given = reasonEmpty
	}
	var ofRoute ownReasons
	if x.route != nil {
		ofRoute = x.route.reasons
	}
	return reword(field, given, ofRoute, x.site.reasons)
}

// reword returns the visitor's form of the reason given. It prefers the route's texts to the site's.
func reword(field, given string, ofRoute, ofSite ownReasons) reason {
	broken, limit := rule{name: anyRule}, ""
	if i := slices.IndexFunc(fieldRules, func(r rule) bool { return r.reason.MatchString(given) }); i >= 0 {
		broken = fieldRules[i]
		limit = strings.Join(broken.reason.FindStringSubmatch(given)[1:], "")
	}
	for _, name := range []string{field, anyField} {
		for _, own := range []ownReasons{ofRoute, ofSite} {
			if text := cmp.Or(own[[2]string{name, broken.name}], own[[2]string{name, anyRule}]); text != "" {
				return reason{strings.ReplaceAll(text, "{limit}", limit), name != anyField}
			}
		}
	}
	return reason{text: cmp.Or(broken.plain, singular.Replace(given))}
}

// reasonsOf returns the reasons for refusing the whole form, and the first reason for each field. A
// handler's reasons stay as they are.
func (x *exchange) reasonsOf(p problem, err error) (general []string, byField map[string]reason) {
	answered := errors.As(err, new(*client.Problem))
	switch {
	case len(p.Errors) == 0:
		general = []string{cmp.Or(p.Detail, p.Title)}
	case p.Detail != "" && answered:
		general = []string{p.Detail}
	}
	byField = map[string]reason{}
	for _, wrong := range p.Errors {
		name, why := fieldAt(wrong.Pointer), reason{text: cmp.Or(wrong.Detail, p.Title)}
		if !answered {
			why = x.reasonFor(name, why.text)
		}
		if name == "" {
			general = append(general, why.text)
		} else if _, known := byField[name]; !known {
			byField[name] = why
		}
	}
	return general, byField
}
