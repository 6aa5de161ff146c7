package jsonvalue

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"
)

// Explain words an error of decoding in terms of JSON. what names the value, such as "input".
func Explain(what string, err error) string {
	var mismatch *json.UnmarshalTypeError
	var syntax *json.SyntaxError
	var notTime *time.ParseError
	switch {
	case errors.As(err, &mismatch):
		if mismatch.Field != "" {
			what += ", field " + mismatch.Field
		}
		return fmt.Sprintf("%s: is %s, and not %s", what, jsonValue(mismatch.Value), jsonType(mismatch.Type))
	case errors.As(err, &syntax):
		return fmt.Sprintf("%s: is no JSON", what)
	case errors.As(err, &notTime):
		return fmt.Sprintf("%s: has a text that is no time of RFC 3339", what)
	}
	return fmt.Sprintf("%s: %s", what, strings.TrimPrefix(err.Error(), "json: "))
}

// jsonValue describes a value for an error message. v is json.UnmarshalTypeError.Value, such as "string" or
// "number 1.5".
func jsonValue(v string) string {
	switch kind, number, _ := strings.Cut(v, " "); {
	case kind == "string":
		return "a text"
	case kind == "number" && number != "":
		return "the number " + number
	case kind == "number":
		return "a number"
	case kind == "bool":
		return "a boolean"
	case kind == "object":
		return "an object"
	case kind == "array":
		return "an array"
	}
	return v
}

// jsonType describes the JSON value that a Go type expects.
func jsonType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Pointer:
		return jsonType(t.Elem())
	case reflect.String:
		return "a text"
	case reflect.Bool:
		return "a boolean"
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		return "a whole number within its bounds"
	case reflect.Float32, reflect.Float64:
		return "a number"
	case reflect.Struct, reflect.Map:
		return "an object"
	case reflect.Slice, reflect.Array:
		return "an array"
	}
	return "what the code takes"
}
