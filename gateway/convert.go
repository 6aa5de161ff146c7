package gateway

import (
	"cmp"
	"encoding/json"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// readings are the values that a field's texts can mean, the most literal first. The value nil leaves
// the field out. The text "2" may be a string or a number, and an empty text may be a string, no value or
// null. The schema check decides: see dataOf.
type readings []json.RawMessage

var (
	jsonNull    = json.RawMessage("null")
	jsonFalse   = json.RawMessage("false")
	jsonTrue    = json.RawMessage("true")
	jsonNoItems = json.RawMessage("[]")
)

// booleans are the values that boxes, radio buttons and hidden fields usually have.
var booleans = map[string]bool{"true": true, "on": true, "yes": true, "1": true, "false": false, "off": false, "no": false, "0": false}

// read returns the readings of a field. There are none if it has too many texts.
func (s shape) read(f field) (all readings) {
	switch {
	case f.value != nil:
		return readings{f.value}
	case len(f.texts) == 1 && strings.TrimSpace(f.texts[0]) == "":
		all = s.readEmpty(f.texts[0])
	case len(f.texts) == 1:
		all = readText(s.kinds, f.texts[0], f.inPath)
		if s.kinds.has(kindArray) {
			all = append(all, s.readItems(f.texts)...)
		}
		if len(all) == 0 {
			all = readings{encoded(f.texts[0])} // the check says what it must be
		}
	case s.kinds.has(kindArray) || f.stray:
		all = s.readItems(f.texts)
	case s.kinds.has(kindBoolean):
		all = readBox(f.texts)
	}
	if f.stray {
		all = append(all, nil)
	}
	return all
}

// readEmpty reads a field that the user has left empty.
func (s shape) readEmpty(text string) readings {
	all := readings{nil}
	if s.kinds.has(kindArray) {
		all = readings{jsonNoItems, nil}
	}
	if s.kinds.has(kindNull) {
		all = append(all, jsonNull)
	}
	switch {
	case s.kinds != 0 && !s.kinds.has(kindString):
		return all
	case s.formatted:
		return append(all, encoded(text))
	}
	return slices.Insert(all, 0, encoded(text))
}

// readUnsent reads a field that a form has not sent, and that the schema requires. A browser sends nothing
// for a box that is not ticked, or for a choice that is not made.
func (s shape) readUnsent() readings {
	switch {
	case s.kinds.has(kindBoolean) && !s.kinds.has(kindString|kindInteger|kindFraction):
		return readings{nil, jsonFalse}
	case s.kinds.has(kindArray):
		return readings{nil, jsonNoItems}
	case s.kinds.has(kindNull):
		return readings{nil, jsonNull}
	}
	return readings{nil}
}

// readBox reads a ticked box together with the hidden field that stands for the unticked one.
func readBox(texts []string) readings {
	var ticked, unticked int
	for _, text := range texts {
		if is, ok := booleans[strings.ToLower(text)]; is {
			ticked++
		} else if ok || text == "" {
			unticked++
		}
	}
	if len(texts) != 2 || ticked != 1 || unticked != 1 {
		return nil
	}
	return readings{jsonTrue}
}

// readItems reads texts as an array. An empty text is an empty string if the items may be strings. Otherwise it is
// null if it must keep its index, and is left out if not.
func (s shape) readItems(texts []string) readings {
	var literal, converted []json.RawMessage
	filled := 0 // the length of converted, without the nulls at its end
	for _, text := range texts {
		item := readText(s.items, text, false)
		if strings.TrimSpace(text) != "" {
			if len(item) == 0 {
				item = readings{encoded(text)} // the check says what it must be
			}
			converted = append(converted, item[len(item)-1])
			filled = len(converted)
		} else if s.keepsIndexes {
			item = append(item, jsonNull)
			converted = append(converted, jsonNull)
		}
		if len(item) > 0 {
			literal = append(literal, item[0])
		}
	}
	if filled == 0 {
		return readings{jsonNoItems, nil}
	}
	all := readings{encoded(literal), encoded(converted), encoded(converted[:filled])}
	return slices.CompactFunc(all, func(a, b json.RawMessage) bool { return slices.Equal(a, b) })
}

// readText returns the strings, numbers and booleans that a text can mean. plain allows only the
// spelling of JSON.
func readText(k kinds, text string, plain bool) (all readings) {
	if k == 0 || k.has(kindString) {
		all = append(all, encoded(text))
		if strings.Contains(text, "\r\n") { // a browser counts a line break as one character, and sends two
			all = append(all, encoded(strings.ReplaceAll(text, "\r\n", "\n")))
		}
	}
	trimmed := strings.TrimSpace(text)
	if k.has(kindInteger | kindFraction) {
		if n := readNumber(trimmed, k.has(kindFraction)); n != "" && (!plain || n == text) {
			all = append(all, json.RawMessage(n))
		}
	}
	if k.has(kindBoolean) {
		if is, ok := booleans[strings.ToLower(trimmed)]; ok {
			all = append(all, encoded(is))
		}
	}
	return all
}

// typedNumber is a number as <input type=number> sends it, or as people type it: sign, digits, fraction
// and exponent. Compiling it at once would add milliseconds to the start of each command.
var typedNumber = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:\+|(-))?([0-9]{0,400})(?:\.([0-9]{0,400}))?([eE][+-]?[0-9]{1,3})?$`)
})

// readNumber returns a number in JSON, or "". An integer gets plain digits, which every decoder takes.
// It must not have three digits after a point: 1.000 is a thousand in many countries.
func readNumber(text string, mayHaveFraction bool) string {
	if text != "" && text[0] != '0' && strings.Trim(text, "0123456789") == "" {
		return text
	}
	m := typedNumber().FindStringSubmatch(text)
	if m == nil || m[2]+m[3] == "" {
		return ""
	}
	sign, digits, fraction, exponent := m[1], strings.TrimLeft(m[2], "0"), m[3], m[4]
	digits = cmp.Or(digits, "0")
	if fraction != "" {
		digits += "." + fraction
	}
	n := sign + digits + exponent
	if mayHaveFraction {
		return n
	}
	if r, ok := new(big.Rat).SetString(n); ok && r.IsInt() && len(fraction) != 3 {
		return r.Num().String()
	}
	return ""
}
