package show

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// maxComparedBytes is the size of the largest text that is compared with another.
	maxComparedBytes = 256 << 10
	// maxComparedPairs bounds the work of finding the common lines of two texts.
	maxComparedPairs   = 250_000
	maxDifferenceLines = 200
	contextLines       = 2
)

// DifferenceLine is a line of a difference. Sign is "+", "-" or " ".
type DifferenceLine struct{ Sign, Text string }

// DifferenceOf returns the lines in which two values differ, with a few lines around them. JSON is compared
// with one member on each line. It returns nil if the values are equal, too large or not text.
func DifferenceOf(before, after []byte) (lines []DifferenceLine) {
	if max(len(before), len(after)) > maxComparedBytes || !utf8.Valid(before) || !utf8.Valid(after) {
		return nil
	}
	all := compareLines(linesOf(before), linesOf(after))
	differs := func(l DifferenceLine) bool { return l.Sign != " " }
	if !slices.ContainsFunc(all, differs) {
		return nil
	}
	gap := DifferenceLine{" ", "…"}
	for i, line := range all {
		switch {
		case len(lines) == maxDifferenceLines:
			return append(lines, gap)
		case slices.ContainsFunc(all[max(i-contextLines, 0):min(i+contextLines+1, len(all))], differs):
			lines = append(lines, DifferenceLine{line.Sign, Short(500, line.Text)})
		case len(lines) == 0 || lines[len(lines)-1] != gap:
			lines = append(lines, gap)
		}
	}
	return lines
}

func linesOf(text []byte) []string {
	var indented bytes.Buffer
	// Indenting takes space by the square of the depth, which the number of brackets bounds.
	if bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) < 1000 && json.Indent(&indented, text, "", "  ") == nil {
		text = indented.Bytes()
	}
	return strings.Split(string(text), "\n")
}

// compareLines returns all lines of a and b, and each line of a longest common subsequence only once.
// If the texts differ too widely for that, the differing part of b replaces the differing part of a.
func compareLines(a, b []string) (lines []DifferenceLine) {
	add := func(sign string, texts ...string) {
		for _, text := range texts {
			lines = append(lines, DifferenceLine{sign, text})
		}
	}
	for ; len(a) > 0 && len(b) > 0 && a[0] == b[0]; a, b = a[1:], b[1:] {
		add(" ", a[0])
	}
	n, m := len(a), len(b) // without the common end
	for n > 0 && m > 0 && a[n-1] == b[m-1] {
		n, m = n-1, m-1
	}
	i, j := 0, 0
	if n*m <= maxComparedPairs {
		common := make([]int32, (n+1)*(m+1))
		at := func(i, j int) *int32 { return &common[i*(m+1)+j] } // the number of common lines of a[i:n] and b[j:m]
		for i := n - 1; i >= 0; i-- {
			for j := m - 1; j >= 0; j-- {
				*at(i, j) = max(*at(i+1, j), *at(i, j+1))
				if a[i] == b[j] {
					*at(i, j) = *at(i+1, j+1) + 1
				}
			}
		}
		for i < n && j < m {
			switch {
			case a[i] == b[j]:
				add(" ", a[i])
				i, j = i+1, j+1
			case *at(i+1, j) >= *at(i, j+1):
				add("-", a[i])
				i++
			default:
				add("+", b[j])
				j++
			}
		}
	}
	add("-", a[i:n]...)
	add("+", b[j:m]...)
	add(" ", a[n:]...)
	return lines
}
