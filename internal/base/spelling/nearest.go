package spelling

// Nearest returns the names with the fewest edits from typed, in their given order. A name
// that needs more than maxEdits is another word, and is never returned.
func Nearest(typed string, names []string, maxEdits int) []string {
	var nearest []string
	for _, name := range names {
		switch n := edits(typed, name); {
		case n < maxEdits:
			nearest, maxEdits = []string{name}, n
		case n == maxEdits:
			nearest = append(nearest, name)
		}
	}
	return nearest
}

// edits counts the changes that turn a into b. One change inserts, deletes or replaces a
// byte, or swaps two neighbours.
func edits(a, b string) int {
	d := make([][]int, len(a)+1) // d[i][j] is the result for a[:i] and b[:j]
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			case i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-2][j-2])
			default:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-1][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}
