package eventdata

import (
	"maps"
	"slices"
	"strings"
)

// TextSchema is the schema of any string.
var TextSchema = Object{"type": "string"}

var (
	// holdSchemas are the keywords with a schema or a list of schemas; see also byName.
	holdSchemas = []string{
		"allOf", "anyOf", "oneOf", "not", "if", "then", "else", "items", "prefixItems", "contains", "unevaluatedItems",
		"additionalProperties", "unevaluatedProperties", "propertyNames", "contentSchema",
	}
	// leftOut are notes that OpenAPI does not know, or that point to places which the description lacks.
	leftOut = []string{"$schema", "id", "discriminator", "markdownDescription", "enumNames", "enumDescriptions", "errorMessage"}
)

// Components are the named schemas of a description in OpenAPI. They grow as references are met.
type Components Object

// Schema returns a schema of a type as OpenAPI's tools take it. They refuse the schemas true and false.
func (c Components) Schema(t *Type, schema any) Object {
	part, _ := schema.(Object)
	made := Object{}
	if schema == false {
		made["not"] = Object{}
	}
	for word, value := range part {
		switch {
		case slices.Contains(leftOut, word):
		case word == "$ref":
			made[word] = c.refer(t, value.(string))
		case slices.Contains(byName, word):
			named := Object{}
			for name, inner := range value.(Object) {
				named[name] = c.Schema(t, inner)
			}
			made[word] = named
		case !slices.Contains(holdSchemas, word), value == false && word == "additionalProperties":
			made[word] = value
		default:
			made[word] = eachSchema(value, func(inner any) any { return c.Schema(t, inner) })
		}
	}
	return made
}

// refer adds the target of a reference, and returns the reference to it.
func (c Components) refer(t *Type, ref string) string {
	name := strings.TrimPrefix(ref, refPrefix)
	if _, known := c[name]; !known {
		c[name] = nil // the target may refer to itself
		c[name] = c.Schema(t, t.target(ref))
	}
	return "#/components/schemas/" + name
}

// Field returns the schema of a field, or that of a text if the type is nil or lacks the field.
func (c Components) Field(t *Type, name string) Object {
	if !t.Declares(name) {
		return TextSchema
	}
	schemas := t.Properties[name].schemas
	if len(schemas) == 1 {
		return c.Schema(t, schemas[0])
	}
	return c.Schema(t, Object{"anyOf": schemas})
}

// Data returns the schema of a body, which lacks the fields that the route takes from elsewhere.
func (c Components) Data(t *Type, own []string) Object {
	if _, ok := t.data.(Object); !ok {
		return Object{"type": "object"}
	}
	return c.Schema(t, t.without(t.data, own))
}

// without returns a schema without some fields. The target of a reference is shared, so the result has a copy.
func (t *Type) without(schema any, names []string) any {
	part, ok := schema.(Object)
	if !ok {
		return schema
	}
	ref, refers := part["$ref"].(string)
	if refers && len(part) == 1 {
		return t.without(t.target(ref), names)
	}
	if len(names) == 0 {
		return part
	}
	part = maps.Clone(part)
	if refers {
		delete(part, "$ref")
		part["allOf"] = slices.Concat(subschemas(part, "allOf"), []any{t.target(ref)})
	}
	if properties, ok := part["properties"].(Object); ok {
		properties = maps.Clone(properties)
		maps.DeleteFunc(properties, func(name string, _ any) bool { return slices.Contains(names, name) })
		part["properties"] = properties
	}
	if required, ok := part["required"].([]any); ok {
		part["required"] = slices.DeleteFunc(slices.Clone(required), func(name any) bool { return slices.Contains(names, name.(string)) })
	}
	for _, word := range []string{"allOf", "anyOf", "oneOf", "then", "else"} {
		if value, ok := part[word]; ok {
			part[word] = eachSchema(value, func(inner any) any { return t.without(inner, names) })
		}
	}
	return part
}

// Required returns the fields that the data must always have.
func (t *Type) Required() (names []string) {
	t.eachPart(t.data, []string{"allOf"}, func(part Object) {
		for _, name := range listOf(part["required"]) {
			names = append(names, name.(string))
		}
	})
	return names
}

// eachSchema returns a schema, or each schema of a list, as change makes it.
func eachSchema(value any, change func(any) any) any {
	list, ok := value.([]any)
	if !ok {
		return change(value)
	}
	made := make([]any, len(list))
	for i, inner := range list {
		made[i] = change(inner)
	}
	return made
}
