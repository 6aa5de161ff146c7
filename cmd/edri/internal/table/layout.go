package table

import (
	"bufio"
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The layout is detected from the beginning of a file.
const (
	sampleBytes   = 256 << 10
	sampleRecords = 1000
)

// separatorLine is Excel's way to name the separator.
var separatorLine = regexp.MustCompile(`^"?(?i:sep)=([[:punct:]\t ])"?[,;\t ]*[\r\n]`)

// layout is one way to read the beginning of a file.
type layout struct {
	separator byte
	header    record
	titles    []record // above the header
	spaced    bool     // an empty line follows the header, but not the next row
	width     int      // the most frequent number of cells
	regular   int      // records with that number; 0 if it is 1
}

// findLayout chooses the separator that gives the most rows of one width.
func findLayout(sample []byte, o *Options) (layout, error) {
	separators, from := []byte("\t;|,"), int(o.HeaderLine)
	if match := separatorLine.FindSubmatch(sample); match != nil {
		separators, from = match[1], max(from, 2)
	}
	if o.Separator != "" {
		separators = []byte{o.separator()}
	}
	var all []layout
	var best layout
	for _, separator := range separators {
		l := tryLayout(sample, separator, from, o.HeaderLine != 0 || o.Columns != nil)
		all = append(all, l)
		if l.regular > best.regular || best.regular == 0 {
			best = l
		}
	}
	for _, l := range all {
		earlier := l.regular < best.regular && 2*l.regular > best.regular && l.header.line < best.header.line
		wider := l.regular == best.regular && l.width > best.width && l.header.line == best.header.line
		if earlier || wider {
			return best, fmt.Errorf("the separator may be %q or %q: give --separator", best.separator, l.separator)
		}
	}
	return best, nil
}

func tryLayout(sample []byte, separator byte, from int, untitled bool) layout {
	l := layout{separator: separator, header: record{place: place{line: from}}}
	in := records{in: bufio.NewReader(bytes.NewReader(sample)), separator: separator}
	var rows []record
	for err := in.skipTo(from); err == nil && len(rows) < sampleRecords; {
		var r record
		if r, err = in.next(); err == nil { // the scan meets a real error again
			rows = append(rows, r)
		}
	}
	if len(rows) == 0 {
		return l
	}
	l.width, l.regular = mostFrequent(rows, func(r record) int { return len(r.cells) })
	extent, _ := mostFrequent(rows, record.extent)
	at := slices.IndexFunc(rows, func(r record) bool { return untitled || l.mayBeHeader(r, extent) })
	at = max(at, 0)
	l.header, l.titles = rows[at], rows[:at]
	l.spaced = at+2 < len(rows) && !rows[at+1].follows(rows[at]) && rows[at+2].follows(rows[at+1])
	return l
}

// follows reports whether a record begins in the line after another record.
func (r record) follows(above record) bool {
	return r.line == above.line+1+strings.Count(strings.Join(above.cells, ""), "\n")
}

// mayBeHeader reports whether a record names enough columns. Most rows have values up to extent.
func (l *layout) mayBeHeader(r record, extent int) bool {
	switch {
	case isComment(r) && len(r.cells) != l.width:
		return false
	case l.regular == 0:
		return true
	case r.filled() == 1:
		return r.extent() == 2 && extent <= 2 // pandas gives its index no name
	}
	return r.extent() >= extent || len(r.cells) >= l.width && 2*r.filled() > extent
}

func isComment(r record) bool { return strings.HasPrefix(r.cells[0], "#") }

// mostFrequent returns the most frequent size above 1 and its count, or 1 and 0 if no size is a table's.
func mostFrequent(rows []record, sizeOf func(record) int) (size, count int) {
	counts := map[int]int{}
	for _, r := range rows {
		n := sizeOf(r)
		counts[n]++
		if n > 1 && (counts[n] > count || counts[n] == count && n > size) {
			size, count = n, counts[n]
		}
	}
	isWide := func(r record) bool { return sizeOf(r) > 1 }
	first := slices.IndexFunc(rows, isWide)
	if first < 0 || first > 0 && (count < 2 || counts[1]-first > count) {
		return 1, 0
	}
	return size, count
}

// columnNames gives each column a name of its own: column_3 for a blank name, and total_2 for a second total.
func columnNames(header []string) []string {
	names := make([]string, len(header))
	owner := map[string]int{}
	for i, cell := range slices.Backward(header) {
		names[i] = strings.Join(strings.Fields(trim(cell)), " ")
		owner[names[i]] = i + 1
	}
	repeats := map[string]int{} // by name, how many of its numbers are taken
	for i, base := range names {
		if base == "" {
			base = fmt.Sprintf("column_%d", i+1)
		}
		name := base
		for owner[name] != 0 && owner[name] != i+1 {
			repeats[base]++
			name = fmt.Sprintf("%s_%d", base, repeats[base]+1)
		}
		names[i], owner[name] = name, i+1
	}
	return names
}

// columnIndex ignores case if that leaves one column. It returns -1 for an unknown name.
func columnIndex(names []string, name string) int {
	alike := func(other string) bool { return strings.EqualFold(other, name) }
	if at := slices.IndexFunc(names, alike); !slices.ContainsFunc(names[at+1:], alike) {
		return at
	}
	return slices.Index(names, name)
}
