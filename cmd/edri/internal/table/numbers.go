package table

import (
	"cmp"
	"strconv"
	"strings"
)

const (
	// maxExactInteger is the last integer that JavaScript and floats keep. Longer integers are mostly ids.
	maxExactInteger = 1<<53 - 1
	// minPhoneDigits is the length from which +123… is a telephone number.
	minPhoneDigits = 7
)

// parseNumber returns a cell as a number of JSON, with all of its digits. decimal is "." or ",", and
// thousands is the other mark. Codes such as 00501 are no numbers.
func parseNumber(cell, decimal, thousands string) (string, bool) {
	sign := ""
	rest, plus := strings.CutPrefix(cell, "+")
	if unsigned, ok := cutAnyPrefix(cell, "-", "−"); ok {
		sign, rest = "-", unsigned
	}
	whole, rest := cutWhole(rest, thousands)
	rest, marked := strings.CutPrefix(rest, decimal)
	fraction, exponent := cutDigits(rest)
	if whole == "" && fraction == "" || len(whole) > 1 && whole[0] == '0' || exponent != "" && !isExponent(exponent) {
		return "", false
	}
	number := sign + cmp.Or(whole, "0")
	if fraction != "" {
		number += "." + fraction
	}
	number += exponent
	if !marked && exponent == "" {
		n, err := strconv.ParseUint(whole, 10, 64)
		return number, err == nil && n <= maxExactInteger && (!plus || len(whole) < minPhoneDigits)
	}
	_, err := strconv.ParseFloat(number, 64)
	return number, err == nil
}

// cutWhole returns the leading digits, without the marks between groups of three.
func cutWhole(s, thousands string) (whole, rest string) {
	whole, rest = cutDigits(s)
	if whole == "" || len(whole) > 3 || rest == "" {
		return whole, rest
	}
	digits := []byte(whole)
	behindMarks := len(s) - 1 - strings.LastIndexAny(s, ".,") // the length of the end without a point or comma
	for {
		after, ok := cutAnyPrefix(rest, thousands, "\u00a0", "\u202f", "'", "’")
		if !ok && len(rest) > behindMarks { // 601 234 567 alone may be a telephone number
			after, ok = strings.CutPrefix(rest, " ")
		}
		group, after := cutDigits(after)
		if !ok || len(group) != 3 {
			return string(digits), rest
		}
		digits, rest = append(digits, group...), after
	}
}

func isExponent(s string) bool {
	s, ok := cutAnyPrefix(s, "e+", "e-", "e", "E+", "E-", "E")
	return ok && isDigits(s)
}

func isDigits(s string) bool {
	digits, rest := cutDigits(s)
	return digits != "" && rest == ""
}

func cutDigits(s string) (digits, rest string) {
	n := 0
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	return s[:n], s[n:]
}

func cutAnyPrefix(s string, prefixes ...string) (string, bool) {
	for _, prefix := range prefixes {
		if rest, ok := strings.CutPrefix(s, prefix); ok {
			return rest, true
		}
	}
	return s, false
}
