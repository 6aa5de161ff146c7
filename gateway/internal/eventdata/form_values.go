package eventdata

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
// null. The schema check decides: see DataOf.
type readings []json.RawMessage

var (
	Null        = json.RawMessage("null")
	jsonFalse   = json.RawMessage("false")
	jsonTrue    = json.RawMessage("true")
	jsonNoItems = json.RawMessage("[]")
)

// booleans are the values that checkboxes, radio buttons and hidden fields usually have.
var booleans = map[string]bool{"true": true, "on": true, "yes": true, "1": true, "false": false, "off": false, "no": false, "0": false}

// read returns the readings of a field. There are none if it has too many texts.
func (s Shape) read(f Field) (all readings) {
	switch {
	case f.Value != nil:
		return readings{f.Value}
	case len(f.Texts) == 1 && strings.TrimSpace(f.Texts[0]) == "":
		all = s.readEmpty(f.Texts[0])
	case len(f.Texts) == 1:
		all = readText(s.Kinds, f.Texts[0], f.InPath)
		if s.Kinds.Has(KindArray) {
			all = append(all, s.readItems(f.Texts)...)
		}
		if len(all) == 0 {
			all = readings{JSON(f.Texts[0])} // the check says what it must be
		}
	case s.Kinds.Has(KindArray) || f.Stray:
		all = s.readItems(f.Texts)
	case s.Kinds.Has(kindBoolean):
		all = readCheckbox(f.Texts)
	}
	if f.Stray {
		all = append(all, nil)
	}
	return all
}

// readEmpty reads a field that the user has left empty.
func (s Shape) readEmpty(text string) readings {
	all := readings{nil}
	if s.Kinds.Has(KindArray) {
		all = readings{jsonNoItems, nil}
	}
	if s.Kinds.Has(kindNull) {
		all = append(all, Null)
	}
	switch {
	case s.Kinds != 0 && !s.Kinds.Has(kindString):
		return all
	case s.formatted:
		return append(all, JSON(text))
	}
	return slices.Insert(all, 0, JSON(text))
}

// readUnsent reads a field that a form has not sent, and that the schema requires. A browser sends nothing
// for an unchecked checkbox, or for a choice that is not made.
func (s Shape) readUnsent() readings {
	switch {
	case s.Kinds.Has(kindBoolean) && !s.Kinds.Has(kindString|kindInteger|kindFraction):
		return readings{nil, jsonFalse}
	case s.Kinds.Has(KindArray):
		return readings{nil, jsonNoItems}
	case s.Kinds.Has(kindNull):
		return readings{nil, Null}
	}
	return readings{nil}
}

// readCheckbox reads a checked checkbox together with the hidden field that stands for the unchecked one.
func readCheckbox(texts []string) readings {
	var checked, unchecked int
	for _, text := range texts {
		if is, ok := booleans[strings.ToLower(text)]; is {
			checked++
		} else if ok || text == "" {
			unchecked++
		}
	}
	if len(texts) != 2 || checked != 1 || unchecked != 1 {
		return nil
	}
	return readings{jsonTrue}
}

// readItems reads texts as an array. An empty text is an empty string if the items may be strings. Otherwise it is
// null, so that the later items keep their indexes.
func (s Shape) readItems(texts []string) readings {
	var literal, converted []json.RawMessage
	filled := 0 // the length of converted, without the nulls at its end
	for _, text := range texts {
		item := readText(s.Items, text, false)
		if strings.TrimSpace(text) != "" {
			if len(item) == 0 {
				item = readings{JSON(text)} // the check says what it must be
			}
			converted = append(converted, item[len(item)-1])
			filled = len(converted)
		} else {
			item = append(item, Null)
			converted = append(converted, Null)
		}
		if len(item) > 0 {
			literal = append(literal, item[0])
		}
	}
	if filled == 0 {
		return readings{jsonNoItems, nil}
	}
	all := readings{JSON(literal), JSON(converted), JSON(converted[:filled])}
	return slices.CompactFunc(all, func(a, b json.RawMessage) bool { return slices.Equal(a, b) })
}

// readText returns the strings, numbers and booleans that a text can mean. plain allows only the
// spelling of JSON.
func readText(k Kinds, text string, plain bool) (all readings) {
	if k == 0 || k.Has(kindString) {
		all = append(all, JSON(text))
		if strings.Contains(text, "\r\n") { // a browser counts a line break as one character, and sends two
			all = append(all, JSON(strings.ReplaceAll(text, "\r\n", "\n")))
		}
	}
	trimmed := strings.TrimSpace(text)
	if k.Has(kindInteger | kindFraction) {
		if n := ReadNumber(trimmed, k.Has(kindFraction)); n != "" && (!plain || n == text) {
			all = append(all, json.RawMessage(n))
		}
	}
	if k.Has(kindBoolean) {
		if is, ok := booleans[strings.ToLower(trimmed)]; ok {
			all = append(all, JSON(is))
		}
	}
	return all
}

// typedNumber is a number as <input type=number> sends it, or as people type it: sign, digits, fraction
// and exponent. Compiling it at once would add milliseconds to the start of each command.
var typedNumber = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:\+|(-))?([0-9]{0,400})(?:\.([0-9]{0,400}))?([eE][+-]?[0-9]{1,3})?$`)
})

// ReadNumber returns a number in JSON, or "". An integer gets plain digits, which every decoder takes.
// It must not have three digits after a point: 1.000 is a thousand in many countries.
func ReadNumber(text string, mayHaveFraction bool) string {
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
