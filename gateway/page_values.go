package gateway

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"reflect"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// valueOf returns data as templates take it: JSON as maps, lists, texts and numbers, anything else as
// text.
func valueOf(contentType string, data []byte) any {
	if len(data) == 0 {
		return nil
	}
	if event.IsJSONType(contentType) {
		d := json.NewDecoder(bytes.NewReader(data))
		d.UseNumber()
		var v any
		if d.Decode(&v) == nil {
			if _, err := d.Token(); errors.Is(err, io.EOF) {
				return plain(v)
			}
		}
	}
	return string(data)
}

// plain replaces the numbers in a value by some that templates can compare.
func plain(v any) any {
	switch v := v.(type) {
	case json.Number:
		return numberOf(v)
	case []any:
		for i := range v {
			v[i] = plain(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = plain(v[name])
		}
	}
	return v
}

// JSON has one kind of number, and a page must not depend on whether a price is 7 or 7.5. Yet index and
// range need Go's integers. So there are three types, which print and compare alike.
type (
	whole   int64
	large   string // the digits of an integer that int64 cannot hold
	decimal float64
)

func numberOf(n json.Number) any {
	digits, fraction, _ := strings.Cut(string(n), ".")
	if strings.Trim(fraction, "0") == "" && !strings.ContainsAny(digits, "eE") {
		if i, err := strconv.ParseInt(digits, 10, 64); err == nil {
			return whole(i)
		}
		return large(digits)
	}
	f, _ := n.Float64() // infinite if it is too large
	if f > -1<<53 && f < 1<<53 && f == float64(int64(f)) {
		return whole(f)
	}
	return decimal(f)
}

// Format implements fmt.Formatter.
func (n whole) Format(s fmt.State, verb rune) { formatInteger(s, verb, big.NewInt(int64(n))) }

// Format implements fmt.Formatter.
func (n large) Format(s fmt.State, verb rune) {
	if fmt.FormatString(s, verb) == "%v" { // to convert a million digits takes seconds
		fmt.Fprint(s, string(n))
		return
	}
	formatInteger(s, verb, n.integer())
}

func (n large) integer() *big.Int {
	i, _ := new(big.Int).SetString(string(n), 10) // JSON has checked the digits
	return i
}

func formatInteger(s fmt.State, verb rune, i *big.Int) {
	var v any = i
	switch {
	case isFloatVerb(verb):
		v = new(big.Float).SetInt(i)
	case verb == 's' || verb == 'q':
		v = i.String()
	case i.IsInt64():
		v = i.Int64()
	}
	fmt.Fprintf(s, fmt.FormatString(s, verb), v)
}

// Format implements fmt.Formatter. A verb that is not for fractions, such as %d, shows all digits.
func (n decimal) Format(s fmt.State, verb rune) {
	var v any = float64(n)
	if !isFloatVerb(verb) {
		v = strconv.FormatFloat(float64(n), 'f', -1, 64)
		if verb != 'q' {
			verb = 's'
		}
	}
	fmt.Fprintf(s, fmt.FormatString(s, verb), v)
}

func isFloatVerb(verb rune) bool { return strings.ContainsRune("eEfFgG", verb) }

// MarshalJSON implements json.Marshaler, for numbers in scripts.
func (n large) MarshalJSON() ([]byte, error) { return []byte(n), nil }

// exact returns any Go number as a big.Float, and nil for other values.
func exact(v any) *big.Float {
	if n, ok := v.(large); ok {
		return new(big.Float).SetInt(n.integer())
	}
	switch v := reflect.ValueOf(v); {
	case v.CanInt():
		return new(big.Float).SetInt64(v.Int())
	case v.CanUint():
		return new(big.Float).SetUint64(v.Uint())
	case v.CanFloat():
		return big.NewFloat(v.Float()) // neither JSON nor a template can write NaN
	}
	return nil
}

// compare orders two numbers or two strings. It replaces the comparisons of text/template, which refuse
// an integer beside a fraction.
func compare(a, b any) (int, error) {
	x, y := exact(a), exact(b)
	if x != nil && y != nil {
		return x.Cmp(y), nil
	}
	if s, t := reflect.ValueOf(a), reflect.ValueOf(b); x == nil && y == nil && s.Kind() == reflect.String && t.Kind() == reflect.String {
		return cmp.Compare(s.String(), t.String()), nil
	}
	return 0, fmt.Errorf("cannot compare %s with %s", describeValue(a), describeValue(b))
}

func describeValue(v any) string {
	switch {
	case v == nil:
		return "a missing value"
	case exact(v) != nil:
		return "a number"
	}
	return fmt.Sprintf("a %T", v)
}

// ordered returns a comparison that holds for these results of compare.
func ordered(lo, hi int) func(a, b any) (bool, error) {
	return func(a, b any) (bool, error) {
		order, err := compare(a, b)
		return lo <= order && order <= hi, err
	}
}

// equal reports whether a equals one of the other values.
func equal(a, b any, more ...any) (bool, error) {
	order, err := compare(asNames(a, b))
	same := order == 0
	switch x, y := reflect.ValueOf(a), reflect.ValueOf(b); {
	case err == nil:
	case isNil(x) || isNil(y):
		same = isNil(x) == isNil(y)
	case x.Kind() == y.Kind() && exact(a) == nil && exact(b) == nil && x.Comparable() && y.Comparable():
		same = a == b
	default:
		return false, err
	}
	if same || len(more) == 0 {
		return same, nil
	}
	return equal(a, more[0], more[1:]...)
}

// asNames makes strings of two values, if one is a user and the other can be a user's name.
func asNames(a, b any) (any, any) {
	isUser := func(v any) bool { return reflect.TypeOf(v) == reflect.TypeFor[shownUser]() }
	isName := func(v any) bool { return isUser(v) || exact(v) != nil || reflect.ValueOf(v).Kind() == reflect.String }
	if isUser(a) && isName(b) || isUser(b) && isName(a) {
		return fmt.Sprint(a), fmt.Sprint(b)
	}
	return a, b
}

func unequal(a, b any) (bool, error) {
	same, err := equal(a, b)
	return !same, err
}

func isNil(v reflect.Value) bool {
	kind := v.Kind()
	return kind == reflect.Invalid || (kind == reflect.Map || kind == reflect.Slice || kind == reflect.Pointer) && v.IsNil()
}
