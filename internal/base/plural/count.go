package plural

import "fmt"

// Count formats a count with its noun: "1 line", "2 lines". The argument one is the singular,
// and many the plural; the default plural adds an s. Both may include a verb: "1 run waits", "2
// runs wait".
func Count[N ~int | ~uint64](n N, one string, many ...string) string {
	switch {
	case n == 1:
		return "1 " + one
	case len(many) > 0:
		return fmt.Sprintf("%d %s", n, many[0])
	}
	return fmt.Sprintf("%d %ss", n, one)
}
