package check

import (
	"fmt"
	"strings"
)

// reasons says for each keyword how a value must be; %s stands for the keyword's own value.
var reasons = map[string]string{
	"enum":              "must be one of %s",
	"const":             "must be %s",
	"minimum":           "must be at least %s",
	"maximum":           "must be at most %s",
	"exclusiveMinimum":  "must be more than %s",
	"exclusiveMaximum":  "must be less than %s",
	"multipleOf":        "must be a multiple of %s",
	"minLength":         "must have at least %s characters",
	"maxLength":         "must have at most %s characters",
	"pattern":           "must match the pattern %s",
	"minItems":          "must have at least %s items",
	"maxItems":          "must have at most %s items",
	"minProperties":     "must have at least %s properties",
	"maxProperties":     "must have at most %s properties",
	"uniqueItems":       "must not have an item twice",
	"contains":          "must have an item that fits the schema under contains",
	"minContains":       "must have at least %s items that fit the schema under contains",
	"maxContains":       "must have at most %s items that fit the schema under contains",
	"propertyNames":     "has a property whose name is not allowed",
	"dependentRequired": "lacks a property that another one needs",
	"anyOf":             "must fit one of the schemas under anyOf",
	"oneOf":             "must fit exactly one of the schemas under oneOf",
	"not":               "must not fit the schema under not",
}

const (
	mustBe       = "must be "
	isMissing    = "is missing"
	isNotAllowed = "is not allowed"
)

// reason says how a value must be for a keyword of its schema.
func reason(word string, schema map[string]any) string {
	if word == "type" {
		return mustBe + typeNames(schema[word])
	}
	if list, _ := schema[word].([]any); word == "enum" && len(list) == 0 {
		return isNotAllowed
	}
	format, ok := reasons[word]
	switch {
	case !ok:
		return "must fit " + word
	case !strings.Contains(format, "%s"):
		return format
	case word == "const":
		return fmt.Sprintf(format, showValue([]any{schema[word]}))
	}
	return fmt.Sprintf(format, showValue(schema[word]))
}

// typeNames returns the types of a schema with their articles.
func typeNames(v any) string {
	list, ok := v.([]any)
	if !ok {
		list = []any{v}
	}
	names := make([]string, len(list))
	for i, name := range list {
		switch name := name.(string); name {
		case "null":
			names[i] = name
		case "array", "integer", "object":
			names[i] = "an " + name
		default:
			names[i] = "a " + name
		}
	}
	return strings.Join(names, " or ")
}

// showValue returns a value of a schema as JSON, a list without its brackets, cut to maxQuoted bytes.
func showValue(v any) string {
	list, ok := v.([]any)
	if !ok {
		return cut(string(appendJSON(nil, v)), maxQuoted)
	}
	var b []byte
	for i, item := range list {
		if i > 0 {
			b = append(b, ", "...)
		}
		if b = appendJSON(b, item); len(b) > maxQuoted {
			break
		}
	}
	return cut(string(b), maxQuoted)
}
