package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// keyword says how a keyword of JSON Schema is read.
type keyword struct {
	// check returns an error unless the value is one for the keyword; nil: it holds schemas.
	check func(v any) error
	holds holds
	by    appliedBy
	// inPlace: the schemas that it holds look at the same value as its own schema.
	inPlace bool
	// count: its value is a number of characters, items or properties.
	count bool
	// since is the first draft in which it has today's meaning. replacedBy says what 2020-12 has in its place.
	since      draft
	replacedBy string
	// extension: a bundle does not have it.
	extension bool
}

// holds says where the schemas of a keyword stand.
type holds int

const (
	noSchema holds = iota
	oneSchema
	listOfSchemas
	namedSchemas
)

// appliedBy says who holds data to a keyword.
type appliedBy int

const (
	byNobody  appliedBy = iota // it is a note for people and other programs
	byScanner                  // scan.go, and the library in a schema with other keywords
	byLibrary
)

// keywords has all that a schema may have. A schema with another one is refused, since a keyword
// that is misspelt, or of another draft, would check nothing.
var keywords = map[string]keyword{
	"$ref":                 {check: isURI, by: byScanner, inPlace: true},
	"type":                 {check: isType, by: byScanner},
	"enum":                 {check: isAnyList, by: byScanner},
	"const":                {check: isAnything, by: byScanner},
	"minimum":              {check: isNumber, by: byScanner},
	"maximum":              {check: isNumber, by: byScanner},
	"exclusiveMinimum":     {check: isNumber, by: byScanner},
	"exclusiveMaximum":     {check: isNumber, by: byScanner},
	"minLength":            {check: isCount, count: true, by: byScanner},
	"maxLength":            {check: isCount, count: true, by: byScanner},
	"minItems":             {check: isCount, count: true, by: byScanner},
	"maxItems":             {check: isCount, count: true, by: byScanner},
	"minProperties":        {check: isCount, count: true, by: byScanner},
	"maxProperties":        {check: isCount, count: true, by: byScanner},
	"required":             {check: isNames, by: byScanner},
	"properties":           {holds: namedSchemas, by: byScanner},
	"additionalProperties": {holds: oneSchema, by: byScanner},
	"items":                {holds: oneSchema, by: byScanner},

	"allOf":                 {holds: listOfSchemas, by: byLibrary, inPlace: true},
	"anyOf":                 {holds: listOfSchemas, by: byLibrary, inPlace: true},
	"oneOf":                 {holds: listOfSchemas, by: byLibrary, inPlace: true},
	"not":                   {holds: oneSchema, by: byLibrary, inPlace: true},
	"if":                    {holds: oneSchema, by: byLibrary, inPlace: true, since: draft7},
	"then":                  {holds: oneSchema, by: byLibrary, inPlace: true, since: draft7},
	"else":                  {holds: oneSchema, by: byLibrary, inPlace: true, since: draft7},
	"dependentSchemas":      {holds: namedSchemas, by: byLibrary, inPlace: true, since: draft2019},
	"dependentRequired":     {check: isDependencies, by: byLibrary, since: draft2019},
	"patternProperties":     {holds: namedSchemas, by: byLibrary},
	"propertyNames":         {holds: oneSchema, by: byLibrary},
	"unevaluatedProperties": {holds: oneSchema, by: byLibrary, since: draft2019},
	"prefixItems":           {holds: listOfSchemas, by: byLibrary, since: draft2020},
	"contains":              {holds: oneSchema, by: byLibrary},
	"minContains":           {check: isCount, count: true, by: byLibrary, since: draft2019},
	"maxContains":           {check: isCount, count: true, by: byLibrary, since: draft2019},
	"uniqueItems":           {check: isBool, by: byLibrary},
	"unevaluatedItems":      {holds: oneSchema, by: byLibrary, since: draft2020},
	"multipleOf":            {check: isPositive, by: byLibrary},
	"pattern":               {check: isString, by: byLibrary},

	"$schema":          {check: isString},
	"title":            {check: isString},
	"description":      {check: isString},
	"$comment":         {check: isString},
	"format":           {check: isString},
	"contentEncoding":  {check: isString},
	"contentMediaType": {check: isString},
	"default":          {check: isAnything},
	"examples":         {check: isAnyList},
	"deprecated":       {check: isBool},
	"readOnly":         {check: isBool},
	"writeOnly":        {check: isBool},

	"$id":            {check: isURI, extension: true},
	"$anchor":        {check: isString, extension: true},
	"$dynamicAnchor": {check: isString, extension: true},
	"$defs":          {holds: namedSchemas, extension: true},
	"definitions":    {holds: namedSchemas, extension: true},

	"additionalItems": {holds: oneSchema, extension: true, replacedBy: "items beside prefixItems"},
	"dependencies":    {by: byLibrary, extension: true, replacedBy: "dependentRequired or dependentSchemas"},

	"contentSchema":       {holds: oneSchema, extension: true},
	"discriminator":       {check: isAnything, extension: true},
	"example":             {check: isAnything, extension: true},
	"externalDocs":        {check: isAnything, extension: true},
	"xml":                 {check: isAnything, extension: true},
	"id":                  {check: isString, extension: true},
	"markdownDescription": {check: isString, extension: true},
	"enumNames":           {check: isAnyList, extension: true},
	"enumDescriptions":    {check: isAnyList, extension: true},
	"errorMessage":        {check: isAnything, extension: true},
}

// unknownKeyword returns the error for a word that is none of keywords.
func unknownKeyword(word string) error {
	const unknown = "is no keyword that is supported; "
	switch word {
	case "$dynamicRef", "$recursiveRef":
		return errors.New(unknown + "use $ref")
	case "nullable":
		return errors.New(unknown + `to allow null, add it to type, as in type: [string, "null"]`)
	}
	return errors.New(unknown + "own ones begin with x-")
}

// types are the names of JSON's types.
var types = []string{"null", "boolean", "integer", "number", "string", "array", "object"}

func isAnything(any) error { return nil }

func isString(v any) error {
	if _, ok := v.(string); !ok {
		return fmt.Errorf("must be a string")
	}
	return nil
}

func isURI(v any) error {
	if text, ok := v.(string); !ok || len(text) > maxURIBytes {
		return fmt.Errorf("must be a URI of at most %d bytes", maxURIBytes)
	}
	return nil
}

func isBool(v any) error {
	if _, ok := v.(bool); !ok {
		return fmt.Errorf("must be true or false")
	}
	return nil
}

func isType(v any) error {
	list, ok := v.([]any)
	if !ok {
		list = []any{v}
	}
	for i, item := range list {
		name, _ := item.(string)
		if !slices.Contains(types, name) {
			return fmt.Errorf("must be one or some of %s", quoteAll(types))
		}
		if slices.Contains(list[:i], item) {
			return fmt.Errorf("has %q twice", name)
		}
	}
	return isList(list)
}

func isList(v any) error {
	if list, ok := v.([]any); !ok || len(list) == 0 {
		return fmt.Errorf("must be a list with at least one value")
	}
	return nil
}

func isAnyList(v any) error {
	if _, ok := v.([]any); !ok {
		return fmt.Errorf("must be a list")
	}
	return nil
}

func isNames(v any) error {
	list, ok := v.([]any)
	seen := map[string]bool{}
	for _, item := range list {
		name, isString := item.(string)
		if seen[name] {
			return fmt.Errorf("has %s twice", quote(name))
		}
		seen[name] = true
		ok = ok && isString
	}
	if !ok {
		return fmt.Errorf("must be a list of names")
	}
	return nil
}

func isDependencies(v any) error {
	named, ok := v.(map[string]any)
	if !ok {
		return fmt.Errorf("must have a list of names for each name")
	}
	for _, name := range slices.Sorted(maps.Keys(named)) {
		if err := isNames(named[name]); err != nil {
			return fmt.Errorf("%s: %w", quote(name), err)
		}
	}
	return nil
}

func isNumber(v any) error {
	if _, ok := v.(json.Number); !ok {
		return fmt.Errorf("must be a number")
	}
	return nil
}

func isPositive(v any) error {
	text, _ := v.(json.Number)
	if n, ok := parseNumber(string(text)); !ok || n.rat().Sign() <= 0 {
		return fmt.Errorf("must be a number above 0")
	}
	return nil
}

// maxCount stands for all higher numbers of characters, items or properties. No event has as many.
const maxCount = 1_000_000_000

func isCount(v any) error {
	if countOf(v) < 0 {
		return errors.New("must be a whole number, 0 or more")
	}
	return nil
}

// countOf returns a count such as 2 or 2.0, at most maxCount; -1 if the value is none.
func countOf(v any) int {
	text, _ := v.(json.Number)
	n, ok := parseNumber(string(text))
	if !ok || !n.isInteger() {
		return -1
	}
	count, _ := strconv.ParseFloat(string(text), 64) // infinite if it is too large
	return int(max(-1, min(count, maxCount)))
}
