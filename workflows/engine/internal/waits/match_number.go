package waits

import (
	"strconv"
	"strings"
)

// PlainNumber formats a JSON number without an exponent and without needless zeros: 4711.0 and 4.711e3 are both 4711.
// It rounds nothing. A number whose exponent is beyond 127 stays as it is.
func PlainNumber(number string) string {
	unsigned, negative := strings.CutPrefix(number, "-")
	mantissa, exponent, scaled := strings.Cut(strings.ReplaceAll(unsigned, "E", "e"), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	if scaled {
		shift, err := strconv.ParseInt(exponent, 10, 8)
		if err != nil {
			return number
		}
		zeros := strings.Repeat("0", int(max(shift, -shift)))
		digits, point := zeros+whole+fraction+zeros, len(zeros)+len(whole)+int(shift)
		whole, fraction = digits[:point], digits[point:]
	}
	plain := strings.TrimLeft(whole, "0")
	if plain == "" {
		plain = "0"
	}
	if rest := strings.TrimRight(fraction, "0"); rest != "" {
		plain += "." + rest
	}
	if negative && plain != "0" {
		return "-" + plain
	}
	return plain
}
