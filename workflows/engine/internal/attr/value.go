package attr

import (
	"encoding/binary"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
)

// Type is the type of a search attribute. Its values are those of the protobuf enum WorkflowAttribute.Type.
type Type byte

const (
	TypeString Type = 0
	TypeNumber Type = 1
	TypeBool   Type = 2
	TypeTime   Type = 3
)

// Value is an attribute's value: one of string, float64, LargeNumber, bool and int64 (a time, in
// nanoseconds since 1970).
type Value any

// Convert converts the JSON value of a search attribute to type t. It rounds large numbers, unless the last argument is
// true.
func (t Type) Convert(name string, given jsonread.Value, exact bool) (Value, error) {
	switch {
	case given.Kind == 'n':
		return nil, nil
	case given.Kind == '"' && t == TypeString:
		text := given.Text()
		if len(text) > event.MaxNameBytes {
			return nil, event.TooLarge("attribute "+name+" in bytes", int64(len(text)), event.MaxNameBytes)
		}
		return text, nil
	case given.Kind == '"' && t == TypeTime:
		text := given.Text()
		at, ok := readTime(text)
		if !ok {
			return nil, check.Invalid("attribute %s: %+q is no time of RFC 3339", name, text)
		}
		if at.Before(time.Unix(0, math.MinInt64)) || at.After(time.Unix(0, math.MaxInt64)) {
			return nil, check.Invalid("attribute %s: %+q is not within 1678 and 2261", name, text)
		}
		return at.UnixNano(), nil
	case given.Kind == '0' && t == TypeNumber:
		f, err := strconv.ParseFloat(string(given.Raw), 64)
		if err != nil {
			return nil, check.Invalid("attribute %s: is beyond what a number can be", name)
		}
		if exact {
			return NumberValue(string(given.Raw), f), nil
		}
		return positiveZero(f), nil
	case (given.Kind == 't' || given.Kind == 'f') && t == TypeBool:
		return given.Kind == 't', nil
	}
	return nil, check.Invalid("attribute %s: is no %s", name, TypeNames[t])
}

var timeText = regexp.MustCompile(`^(\d{4})-(\d\d)-(\d\d)T(\d\d?):(\d\d):(\d\d)(?:[.,](\d+))?(?:Z|([+-])(\d\d):(\d\d))$`)

// readTime parses an RFC 3339 time. It avoids time.Parse, so that all Go versions give the same result. Like time.Parse
// in Go 1.26, it accepts a one-digit hour and a decimal comma.
func readTime(text string) (time.Time, bool) {
	part := timeText.FindStringSubmatch(text)
	if part == nil {
		return time.Time{}, false
	}
	n := func(i int) int { v, _ := strconv.Atoi(part[i]); return v } // An empty part gives 0.
	nanos, _ := strconv.Atoi((part[7] + "000000000")[:9])
	t := time.Date(n(1), time.Month(n(2)), n(3), n(4), n(5), n(6), nanos, time.UTC)
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	if year != n(1) || int(month) != n(2) || day != n(3) || hour != n(4) || minute != n(5) || second != n(6) {
		return time.Time{}, false // there is no such day, or time
	}
	if n(9) > 24 || n(10) > 60 {
		return time.Time{}, false
	}
	offset := time.Duration(n(9))*time.Hour + time.Duration(n(10))*time.Minute
	if part[8] == "-" {
		offset = -offset
	}
	return t.Add(-offset), true
}

// positiveZero turns -0 into 0, so that both zeros have the same index key.
func positiveZero(f float64) float64 {
	if f == 0 {
		return 0
	}
	return f
}

// TypeNames holds the name of each Type, for error messages.
var TypeNames = [...]string{"string", "number", "bool", "time"}

// AppendOrdered appends an encoding of v whose byte order is the order of the values. Within one type, no encoded value
// is a prefix of another.
func AppendOrdered(dst []byte, v Value) []byte {
	switch v := v.(type) {
	case string:
		return append(AppendTextPrefix(dst, v), 0, 1)
	case LargeNumber:
		return AppendOrdered(dst, v.Nearest)
	case float64:
		bits := math.Float64bits(v)
		if v < 0 || bits == 1<<63 {
			bits = ^bits
		} else {
			bits |= 1 << 63
		}
		return binary.BigEndian.AppendUint64(dst, bits)
	case int64:
		return binary.BigEndian.AppendUint64(dst, uint64(v)^1<<63)
	case bool:
		if v {
			return append(dst, 1)
		}
		return append(dst, 0)
	}
	panic("engine: value of another type")
}

// AppendTextPrefix encodes text like AppendOrdered, but without the terminator. The result serves a prefix search.
func AppendTextPrefix(dst []byte, text string) []byte {
	for i := range len(text) {
		dst = append(dst, text[i])
		if text[i] == 0 {
			dst = append(dst, 255)
		}
	}
	return dst
}

// SplitText decodes the string that AppendOrdered has written at the start of b, and returns the remaining bytes.
func SplitText(b []byte) (text string, rest []byte, ok bool) {
	var out []byte
	for i := 0; i+1 < len(b); i++ {
		switch {
		case b[i] != 0:
			out = append(out, b[i])
		case b[i+1] == 1:
			return string(out), b[i+2:], true
		default:
			out = append(out, 0)
			i++
		}
	}
	return "", nil, false
}

// JSON returns attributes as a JSON object, or nil if there are none.
func JSON(values map[string]Value) []byte {
	if len(values) == 0 {
		return nil
	}
	var o jsonwrite.Object
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch v := values[name].(type) {
		case string:
			o.JSON(name, event.AppendQuoted(nil, v))
		case float64:
			o.JSON(name, strconv.AppendFloat(nil, v, 'g', -1, 64))
		case LargeNumber:
			o.JSON(name, v.appendJSON(nil))
		case bool:
			o.JSON(name, strconv.AppendBool(nil, v))
		case int64:
			o.JSON(name, event.AppendQuoted(nil, time.Unix(0, v).UTC().Format(time.RFC3339Nano)))
		}
	}
	return o.Done()
}
