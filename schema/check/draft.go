package check

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// draft is the version of JSON Schema that $schema names.
type draft int

const (
	// anyDraft is that of a schema without $schema. It means 2020-12, and may have the keywords of
	// the older drafts too.
	anyDraft draft = iota
	draft6
	draft7
	draft2019
	draft2020
)

const draft2020URL = "https://json-schema.org/draft/2020-12/schema"

// drafts has the values of $schema, without their scheme and fragment.
var drafts = map[string]draft{
	"json-schema.org/schema":               anyDraft,
	"json-schema.org/draft-06/schema":      draft6,
	"json-schema.org/draft-07/schema":      draft7,
	"json-schema.org/draft/2019-09/schema": draft2019,
	"json-schema.org/draft/2020-12/schema": draft2020,
}

func parseDraft(v any) (draft, error) {
	text, _ := v.(string)
	_, name, _ := strings.Cut(strings.TrimSuffix(text, "#"), "://")
	d, ok := drafts[name]
	if !ok {
		return 0, fmt.Errorf("must be %s, or name draft 2019-09, 7 or 6", draft2020URL)
	}
	return d, nil
}

// ignoresBesideReference reports whether the keywords beside $ref have no effect.
func (d draft) ignoresBesideReference() bool { return d == draft6 || d == draft7 }

// knows returns an error if a keyword would check nothing in the draft, or something else.
func (d draft) knows(k keyword) error {
	switch {
	case d != anyDraft && d < k.since:
		return fmt.Errorf("is newer than the draft that $schema names; remove it, or set $schema to %s", draft2020URL)
	case d == draft2020 && k.replacedBy != "":
		return fmt.Errorf("is no keyword of draft 2020-12, which $schema names; use %s", k.replacedBy)
	}
	return nil
}

// translate notes a keyword that draft 2020-12 spells differently. It returns false for all others.
func (n *node) translate(word string, v any) (bool, error) {
	_, isTuple := n.keywords()["items"].([]any)
	list, isList := v.([]any)
	switch {
	case word == "items" && isTuple && (n.draft == draft2020 || n.keywords()["prefixItems"] != nil):
		return true, errors.New("must be one schema; draft 2020-12 has the list under prefixItems")
	case (word == "items" || word == "prefixItems") && isList && len(list) == 0:
		return true, nil
	case word == "items" && isTuple:
		return true, n.hold(word, "prefixItems", v)
	case word == "additionalItems" && isTuple:
		return true, n.hold(word, "items", v)
	case word == "dependencies":
		return true, n.dependencies(v)
	}
	return false, nil
}

// dependencies divides the value of this keyword between dependentRequired and dependentSchemas.
func (n *node) dependencies(v any) error {
	named, ok := v.(map[string]any)
	if !ok {
		return errors.New("must have a schema or a list of names for each name")
	}
	if n.keywords()["dependentRequired"] != nil || n.keywords()["dependentSchemas"] != nil {
		return errors.New("must not stand beside dependentRequired or dependentSchemas, which replace it")
	}
	lists, schemas := map[string]any{}, map[string]any{}
	for name, value := range named {
		if _, isList := value.([]any); isList {
			lists[name] = value
		} else {
			schemas[name] = value
		}
	}
	if len(lists) > 0 {
		n.words["dependentRequired"] = lists
	}
	if err := isDependencies(lists); err != nil || len(schemas) == 0 {
		return err
	}
	return n.hold("dependencies", "dependentSchemas", schemas)
}

// checkBesideReference returns an error for a keyword that the schema's draft ignores and 2020-12
// applies. One that only repeats a keyword of the target means the same in both.
func (n *node) checkBesideReference() error {
	if !n.draft.ignoresBesideReference() {
		return nil
	}
	for _, word := range slices.Sorted(maps.Keys(n.keywords())) {
		if word == "$ref" || keywords[word].by == byNobody {
			continue
		}
		if v, ok := n.target.words[word]; !ok || !sameValue(v, n.words[word]) {
			return n.fault(word, errors.New("stands beside $ref, where drafts 6 and 7 ignore it; remove it, or write allOf: [{$ref: …}] in place of $ref"))
		}
	}
	return nil
}
