package reasons

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Reasons for the fields of accounts. fieldRules has their rules.
const (
	NoName   = "must look like ann, ann-2 or ann@example.com, without spaces or accents"
	Taken    = "is taken"
	Wrong    = "is wrong"
	NoLogin  = "does not belong to this name"
	Mismatch = "must be the same as the password"
)

const (
	// anyField under errors stands for all fields, and AnyRule for all rules.
	anyField = "*"
	AnyRule  = "default"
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

// fieldRules are tried in their order. Package check and the gateway write the reasons.
var fieldRules = []rule{
	newRule("required", "is missing|"+Empty, ""),
	newRule("minLength", `must have at least (\d+) characters`, ""),
	newRule("maxLength", `must have at most (\d+) characters`, ""),
	newRule("pattern", "must match the pattern .*", "is not in the expected format"),
	newRule("pattern", regexp.QuoteMeta(NoName), ""),
	newRule("taken", Taken, ""),
	newRule("wrong", Wrong+"|"+NoLogin+"|"+Mismatch, ""),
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
	newRule(AnyRule, "must (?:not )?fit .*|.* under contains", "is not valid"),
}

// Empty is the reason for a field that the visitor has left empty.
const Empty = "must not be empty"

var singular = strings.NewReplacer(" 1 characters", " 1 character", " 1 items", " 1 item")

// Custom has the texts under errors in site.yaml, by field and rule.
type Custom map[[2]string]string

// RuleNames returns the rules for which site.yaml may have a text.
func RuleNames() []string {
	names := []string{}
	for _, rule := range fieldRules {
		names = append(names, rule.name)
	}
	return slices.Compact(names)
}

// Reason tells a visitor why a field is wrong.
type Reason struct {
	Text string
	// whole: the text makes sense without the field's name before it.
	whole bool
}

// WithName returns the reason for a place that is not beside its field.
func (r Reason) WithName(field string) string {
	if r.whole {
		return r.Text
	}
	return field + " " + r.Text
}

// Reword returns the visitor's form of the reason given. It prefers the route's texts to the site's.
func Reword(field, given string, ofRoute, ofSite Custom) Reason {
	broken, limit := rule{name: AnyRule}, ""
	if i := slices.IndexFunc(fieldRules, func(r rule) bool { return r.reason.MatchString(given) }); i >= 0 {
		broken = fieldRules[i]
		limit = strings.Join(broken.reason.FindStringSubmatch(given)[1:], "")
	}
	for _, name := range []string{field, anyField} {
		for _, own := range []Custom{ofRoute, ofSite} {
			if text := cmp.Or(own[[2]string{name, broken.name}], own[[2]string{name, AnyRule}]); text != "" {
				return Reason{strings.ReplaceAll(text, "{limit}", limit), name != anyField}
			}
		}
	}
	return Reason{Text: cmp.Or(broken.plain, singular.Replace(given))}
}

// Join puts semicolons between reasons, except after whole sentences.
func Join(reasons []string) string {
	var b strings.Builder
	for i, text := range reasons {
		if i > 0 && strings.TrimRight(reasons[i-1], ".!?") == reasons[i-1] {
			b.WriteByte(';')
		}
		b.WriteString(" " + text)
	}
	return strings.TrimPrefix(b.String(), " ")
}
