package importer

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/edri-io/edri/cmd/edri/internal/table"
)

var (
	// beginsAsJSON matches an object, an array of objects, and an empty array.
	beginsAsJSON = regexp.MustCompile(`^\s*((\[\s*\]\s*)*(\[\s*)?\{\s*["}]|(\[\s*\]\s*)+$)`)
	jsonFile     = regexp.MustCompile(`(?i)\.(json|jsonl|ndjson)(\.gz|\.zst)?$`)
	opensValue   = regexp.MustCompile(`(?m)^[ \t]*[{[]`)
	twoMembers   = regexp.MustCompile(`^\{.*,\s*"`)
)

// isJSON reports whether a file with this beginning is JSON, and not CSV.
func isJSON(path string, begin []byte, o *table.Options) bool {
	switch {
	case beginsAsJSON.Match(begin):
		return true
	case o.CSVFlag() != "":
		return false
	case jsonFile.MatchString(path):
		return len(bytes.TrimSpace(begin)) == 0 || opensValue.Match(begin)
	}
	return isMostlyObjects(begin)
}

// isMostlyObjects recognises a log that begins with a banner, or with the end of a line. An object with two members
// is no valid row of CSV.
func isMostlyObjects(begin []byte) bool {
	lead := 0
	for line := range bytes.Lines(begin) {
		switch line = bytes.TrimSpace(line); {
		case len(line) == 0:
		case twoMembers.Match(line) && json.Valid(line):
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

// hasCloudEvents reports whether the first object of a JSON text is a CloudEvent.
func hasCloudEvents(text *bufio.Reader) bool {
	next := cutRecords(text)
	for {
		v, err := next()
		if err != nil {
			return false // the scan meets a real error again
		}
		var members map[string]json.RawMessage
		if json.Unmarshal(v.Text, &members) == nil && members != nil {
			return members["specversion"] != nil
		}
	}
}

// cutRecords is a table.Cutter.
func cutRecords(text *bufio.Reader) func() (table.Value, error) {
	var in units = newLineReader(text)
	lines := true
	if begin := beginning(text, inputBuffer); beginsAsJSON.Match(begin) {
		in, lines = unitsOf(text, begin)
	}
	return func() (table.Value, error) {
		unit, err := in.next()
		v := table.Value{Text: unit, Number: int(in.place().number), IsLine: lines}
		switch {
		case errors.Is(err, errUnreadable):
			v.Err = err
		case err != nil:
			return v, err
		case in.place().cut && len(unit) > 0 && !json.Valid(unit):
			v.Text, v.Err = nil, fmt.Errorf("%w: the input ends within it", errUnreadable)
		}
		return v, nil
	}
}
