package filter

import "time"

// readTime reads a time in an event's data. Without a zone it is UTC. Unlike time.Parse, it allocates nothing
// for a string that is no time. Stored filters depend on these forms, so they never change:
//
//	2026-12-18 [ (T | space) 10:00 [:00 [.123]] [ [space] (Z | +01 | +0100 | +01:00) ] ]
func readTime(b []byte) (time.Time, bool) {
	w, ok := readWrittenTime(b)
	return w.clock.Add(-w.offset), ok
}

// writtenTime has the parts of a time's text.
type writtenTime struct {
	clock     time.Time // the date and the time of day, as if they were UTC
	offset    time.Duration
	hasOffset bool // Z counts as an offset
}

func readWrittenTime(b []byte) (w writtenTime, ok bool) {
	if len(b) < len(time.DateOnly) || b[4] != '-' || b[7] != '-' {
		return w, false
	}
	r := timeReader{text: b}
	year := r.pair(99)*100 + r.pair(99)
	r.skip('-')
	month := r.pair(12)
	r.skip('-')
	day := r.pair(31)
	w.clock = time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if month == 0 || day == 0 || day > 28 && w.clock.Day() != day {
		return writtenTime{}, false
	}
	if r.skip('T') || r.skip(' ') || r.skip('t') {
		w.clock = w.clock.Add(r.clock())
		w.hasOffset = r.at < len(b)
		w.offset = r.zone()
	}
	return w, !r.failed && r.at == len(b)
}

type timeReader struct {
	text   []byte
	at     int
	failed bool
}

// skip moves past c, if c is next.
func (r *timeReader) skip(c byte) bool {
	if byteAt(r.text, r.at) != c {
		return false
	}
	r.at++
	return true
}

// pair reads a number of two digits.
func (r *timeReader) pair(most int) int {
	r.at += 2
	if r.at <= len(r.text) {
		ones := int(r.text[r.at-1] - '0')
		if n := int(r.text[r.at-2]-'0')*10 + ones; ones <= 9 && n <= most {
			return n
		}
	}
	r.failed = true
	return 0
}

func (r *timeReader) clock() time.Duration {
	d := time.Duration(r.pair(23)) * time.Hour
	if !r.skip(':') {
		r.failed = true
	}
	d += time.Duration(r.pair(59)) * time.Minute
	if !r.skip(':') {
		return d
	}
	d += time.Duration(r.pair(59)) * time.Second
	if !r.skip('.') {
		return d
	}
	for unit := time.Second / 10; byteAt(r.text, r.at)-'0' <= 9; unit /= 10 {
		d += unit * time.Duration(r.text[r.at]-'0')
		r.at++
	}
	return d
}

// zone returns the offset from UTC.
func (r *timeReader) zone() time.Duration {
	r.skip(' ')
	if r.skip('Z') || r.skip('z') {
		return 0
	}
	unit := time.Minute
	if r.skip('-') {
		unit = -time.Minute
	} else if !r.skip('+') {
		return 0
	}
	minutes := r.pair(23) * 60
	if r.skip(':') || r.at < len(r.text) {
		minutes += r.pair(59)
	}
	return time.Duration(minutes) * unit
}
