package gateway

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// maxNumberText is the longest number that functions read, in characters. It fits every float64. A visitor's
// number of a million digits would take seconds.
const maxNumberText = 1000

// ratOf returns a number, or the number in a text, as its decimal digits say: 0.1 is exactly a tenth. It
// returns nil for other values.
func ratOf(v any) *big.Rat {
	var text string
	switch v := v.(type) {
	case string:
		text = v
	case large:
		text = string(v)
	default:
		if exact(v) != nil {
			text = fmt.Sprint(v)
		}
	}
	if len(text) > maxNumberText {
		return nil
	}
	n, _ := new(big.Rat).SetString(readNumber(strings.TrimSpace(text), true)) // readNumber bounds the exponent
	return n
}

// numberSample is how a page wants a thousand to look. Its groups are the mark between thousands, the
// decimal mark, and the decimal places.
var numberSample = regexp.MustCompile(`^1(\D?)000(?:(\D)(0{1,20}))?$`)

// formatNumber shows a number like a sample such as "1,000.00". Without a sample it keeps all decimal places.
func formatNumber(arguments ...any) (string, error) {
	if len(arguments) < 1 || len(arguments) > 2 {
		return "", errors.New(`give a value, and before it an optional sample such as "1,000.00"`)
	}
	v := arguments[len(arguments)-1]
	group, point, places := ",", ".", -1
	if len(arguments) == 2 {
		sample := numberSample.FindStringSubmatch(unchanged(arguments[0]))
		if sample == nil {
			return "", fmt.Errorf(`the sample %q must be the number 1000, such as "1,000.00", "1.000,0" or "1000"`, unchanged(arguments[0]))
		}
		group, point, places = sample[1], sample[2], len(sample[3])
	}
	n := ratOf(v)
	if n == nil {
		return unchanged(v), nil
	}
	if places < 0 {
		places, _ = n.FloatPrec()
	}
	text, negative := strings.CutPrefix(n.FloatString(places), "-") // halves are rounded away from zero
	digits, fraction, hasFraction := strings.Cut(text, ".")
	var b strings.Builder
	if negative && strings.Trim(text, "0.") != "" {
		b.WriteByte('-')
	}
	for i, digit := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			b.WriteString(group)
		}
		b.WriteRune(digit)
	}
	if hasFraction {
		b.WriteString(point + fraction)
	}
	return b.String(), nil
}

// formatSize shows a number of bytes with up to one decimal place, such as 1.5 MiB.
func formatSize(v any) string {
	n := ratOf(v)
	if n == nil {
		return unchanged(v)
	}
	size, _ := n.Float64()
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	for len(units) > 1 && max(size, -size) >= 1023.95 { // more would be rounded to 1024.0
		size, units = size/1024, units[1:]
	}
	return strings.TrimSuffix(strconv.FormatFloat(size, 'f', 1, 64), ".0") + " " + units[0]
}

// plural shows a count with its noun. A missing count is 0.
func plural(one, many string, count any) string {
	text, _ := formatNumber(orDefault(0, count)) // it has no sample
	if text == "1" {
		return text + " " + one
	}
	return text + " " + many
}

// arithmetic makes a function of two or more numbers. A missing value or an empty text counts as 0. The
// result is missing if a value is no number, or if step returns nil.
func arithmetic(step func(result, a, b *big.Rat) *big.Rat) func(a, b any, more ...any) any {
	return func(a, b any, more ...any) any {
		result := ratOf(orDefault(0, a))
		for _, v := range append([]any{b}, more...) {
			n := ratOf(orDefault(0, v))
			if result == nil || n == nil {
				return nil
			}
			result = step(new(big.Rat), result, n)
		}
		switch {
		case result == nil:
			return nil
		case result.IsInt():
			return numberOf(json.Number(result.Num().String()))
		}
		f, _ := result.Float64()
		return decimal(f)
	}
}

var (
	sum      = arithmetic((*big.Rat).Add)
	subtract = arithmetic((*big.Rat).Sub)
	multiply = arithmetic((*big.Rat).Mul)
	divide   = arithmetic(func(result, a, b *big.Rat) *big.Rat {
		if b.Sign() == 0 {
			return nil
		}
		return result.Quo(a, b)
	})
	modulo = arithmetic(func(result, a, b *big.Rat) *big.Rat {
		if b.Sign() == 0 || !a.IsInt() || !b.IsInt() {
			return nil
		}
		return result.SetInt(new(big.Int).Mod(a.Num(), b.Num()))
	})
)
