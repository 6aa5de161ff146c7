package check

import (
	"testing"

	"pgregory.net/rapid"
)

func TestEqualNumbersHaveEqualKeys(t *testing.T) {
	t.Parallel()
	numbers := rapid.StringMatching(`-?(0|10{0,2})(\.[01]{1,2})?([eE][+-]?0?[012])?`)
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfN(numbers, 10, 10).Draw(t, "numbers")
		for _, x := range texts {
			for _, y := range texts {
				a, _ := parseNumber(x)
				b, _ := parseNumber(y)
				if got := string(a.appendKey(nil)) == string(b.appendKey(nil)); got != (a.rat().Cmp(b.rat()) == 0) {
					t.Fatalf("%s and %s have the keys %s and %s", x, y, a.appendKey(nil), b.appendKey(nil))
				}
			}
		}
	})
}
