package ids

import (
	"bytes"
	"iter"
	"net/url"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// From feature level 7 on, CallsAttribute may have further words, which say how far a run's code has come:
//
//	~NAME:COUNT   the code has taken COUNT signals in all, whose NameSum is NAME (hexadecimal)
//	@TEXT         the name of a step that is under way, escaped as in the query of a URL
//	+             the code has asked for more than this commit could record
const (
	takenPrefix = "~"
	namePrefix  = "@"
	// MoreFollows is on the last event of a commit, if the next commit has further records from the same inputs.
	MoreFollows = "+"
)

// Taken counts the signals with one name that a run's code has taken.
type Taken struct {
	Name  uint32 // the NameSum
	Count int
}

// String returns the word for CallsAttribute.
func (t Taken) String() string {
	return takenPrefix + strconv.FormatUint(uint64(t.Name), 16) + ":" + strconv.Itoa(t.Count)
}

// NameWord returns the word of CallsAttribute that spells out a step's name.
func NameWord(name string) string { return namePrefix + url.QueryEscape(name) }

// HasProgress reports whether a value of CallsAttribute has any word of this file.
func HasProgress(text []byte) bool {
	return bytes.ContainsAny(text, takenPrefix+namePrefix+MoreFollows)
}

// TakenOf returns the counts of signals that an event of a history records.
func TakenOf(e *event.Event) (counts []Taken) {
	for word := range wordsOf(e, takenPrefix) {
		if t, ok := parseTaken(word); ok {
			counts = append(counts, t)
		}
	}
	return counts
}

// NamesOf returns the names of steps that an event of a history spells out.
func NamesOf(e *event.Event) (names []string) {
	for word := range wordsOf(e, namePrefix) {
		if name, err := url.QueryUnescape(word); err == nil {
			names = append(names, name)
		}
	}
	return names
}

// HasMore reports whether an event of a history has the word MoreFollows.
func HasMore(e *event.Event) bool {
	for range wordsOf(e, MoreFollows) {
		return true
	}
	return false
}

// wordsOf yields the words with a prefix, and cuts the prefix off.
func wordsOf(e *event.Event, prefix string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for field := range strings.FieldsSeq(callsText(e)) {
			if word, ok := strings.CutPrefix(field, prefix); ok && !yield(word) {
				return
			}
		}
	}
}

func parseTaken(word string) (Taken, bool) {
	nameText, countText, _ := strings.Cut(word, ":")
	name, nameErr := strconv.ParseUint(nameText, 16, 32)
	count, countErr := strconv.ParseUint(countText, 10, 31)
	return Taken{uint32(name), int(count)}, nameErr == nil && countErr == nil
}

func isProgressWord(field string) bool {
	if word, ok := strings.CutPrefix(field, takenPrefix); ok {
		_, ok = parseTaken(word)
		return ok
	}
	if word, ok := strings.CutPrefix(field, namePrefix); ok {
		return !strings.ContainsFunc(word, func(r rune) bool { return r <= ' ' || r > '~' })
	}
	return field == MoreFollows
}
