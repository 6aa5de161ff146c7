package jsonwalk

import (
	"bytes"
	"encoding/json/jsontext"
)

// Decoder returns a reader of the tokens of data. It accepts all that encoding/json accepts.
func Decoder(data []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}

// Depth returns how many levels deep the arrays and objects of valid JSON are nested. It counts up to 10,000.
func Depth(data []byte) (deepest int) {
	for d := Decoder(data); ; deepest = max(deepest, d.StackDepth()) {
		if _, err := d.ReadToken(); err != nil {
			return deepest
		}
	}
}

// LongestList returns the number of items in the longest array of valid JSON at a depth, which counts from 1.
func LongestList(data []byte, depth int) (longest int) {
	for d := Decoder(data); ; {
		if _, err := d.ReadToken(); err != nil {
			return longest
		}
		if d.StackDepth() < depth {
			continue
		}
		if kind, items := d.StackIndex(depth); kind == '[' {
			longest = max(longest, int(items))
		}
	}
}
