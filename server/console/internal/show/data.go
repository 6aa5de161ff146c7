package show

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html/template"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Bounds of what a page shows of one event's data or one value.
const (
	maxTreeValues = 2000
	maxTreeDepth  = 32
	maxTextRunes  = 20_000 // of all strings together
	maxHexBytes   = 512
	previewRunes  = 140
	// Folds are open up to this depth, if they have at most this many members.
	openDepth, openMembers = 3, 30
)

// Preview returns the beginning of some data, on one line.
func Preview(data []byte) string {
	head := data[:min(len(data), 16*previewRunes)]
	for cut := 0; len(head) < len(data) && cut < utf8.UTFMax && !utf8.RuneStart(data[len(head)]); cut++ {
		head = head[:len(head)-1]
	}
	if !utf8.Valid(head) {
		return ByteSize(len(data)) + " of binary data"
	}
	escape := plainText
	if len(head) < len(data) || json.Valid(data) {
		escape = Visible
	}
	return Short(previewRunes, strings.Join(strings.Fields(escape(string(head))), " "))
}

// DataTree shows JSON as a tree that folds, other text as it is, and binary data in hexadecimal.
func DataTree(data []byte) template.HTML {
	t := tree{source: data, values: maxTreeValues, runes: maxTextRunes}
	var html string
	switch {
	case len(data) == 0:
		return `<p class="soft">No data.</p>`
	case !utf8.Valid(data):
		t.cut = len(data) > maxHexBytes
		html = `<pre tabindex="0" class="hex">` + template.HTMLEscapeString(hex.Dump(data[:min(len(data), maxHexBytes)])) + `</pre>`
	case !json.Valid(data):
		html = "<pre>\n" + template.HTMLEscapeString(plainText(t.spend(string(data)))) + `</pre>`
	default:
		t.decoder = json.NewDecoder(bytes.NewReader(data))
		t.decoder.UseNumber() // large integers keep their digits
		html = `<div class="tree">` + t.value("", 0) + `</div>`
	}
	if t.cut {
		html += `<p class="soft">This is only the beginning of ` + ByteSize(len(data)) + `.</p>`
	}
	return template.HTML(html)
}

// tree renders valid JSON, with the members of objects in their order.
type tree struct {
	source        []byte
	decoder       *json.Decoder
	values, runes int // that may still be shown
	cut           bool
}

// spend returns the part of a text that may still be shown.
func (t *tree) spend(text string) string {
	shown := Short(max(t.runes, 40), text)
	t.runes -= utf8.RuneCountInString(shown)
	t.cut = t.cut || shown != text
	return shown
}

// value renders the next value after its label, which is HTML.
func (t *tree) value(label string, depth int) string {
	t.values--
	begin := t.decoder.InputOffset()
	token, _ := t.decoder.Token() // the JSON is valid
	switch token := token.(type) {
	case json.Delim:
		return t.fold(label, token, depth)
	case string:
		return `<div>` + label + `<span class="string">"` + linked(token, t.text(token, begin)) + `"</span></div>`
	case nil:
		return `<div>` + label + `<span class="literal">null</span></div>`
	default:
		return `<div>` + label + `<span class="literal">` + t.spend(fmt.Sprint(token)) + `</span></div>`
	}
}

// text returns the shown part of the string that the decoder has just read, from an offset on.
func (t *tree) text(decoded string, begin int64) string {
	if !strings.ContainsRune(decoded, utf8.RuneError) {
		return jsonText(t.spend(decoded))
	}
	// The decoder may have replaced half of a surrogate pair.
	_, written, _ := bytes.Cut(t.source[begin:t.decoder.InputOffset()-1], []byte(`"`))
	return Visible(t.spend(string(written)))
}

// quoteOdd quotes a member's name if its end would be unclear.
func quoteOdd(name string) string {
	if name == "" || strings.ContainsAny(name, ` :\`) {
		return `"` + name + `"`
	}
	return name
}

// fold renders an object or an array whose first token was read.
func (t *tree) fold(label string, open json.Delim, depth int) string {
	var members strings.Builder
	count, shown := 0, 0
	for ; t.decoder.More(); count++ {
		name, begin := "", t.decoder.InputOffset()
		if open == '{' {
			token, _ := t.decoder.Token() // the JSON is valid
			name = token.(string)
		}
		if t.values <= 0 || depth >= maxTreeDepth {
			t.cut = true
			_ = t.decoder.Decode(new(json.RawMessage)) // skips the value
			continue
		}
		shown++
		if open == '{' {
			name = `<span class="name">` + template.HTMLEscapeString(quoteOdd(t.text(name, begin))) + `</span>: `
		}
		members.WriteString(t.value(name, depth+1))
	}
	_, _ = t.decoder.Token() // the closing bracket
	summary, attribute := "["+Plural(count, "item")+"]", ""
	if open == '{' {
		summary = "{" + Plural(count, "field") + "}"
	}
	summary = label + `<span class="soft">` + summary + `</span>`
	if shown == 0 {
		return `<div>` + summary + `</div>`
	}
	if shown < count {
		members.WriteString(`<div class="soft">` + Number(count-shown) + ` more</div>`)
	}
	if depth == 0 || depth < openDepth && count <= openMembers {
		attribute = " open"
	}
	return `<details` + attribute + `><summary>` + summary + `</summary>` + members.String() + `</details>`
}

// linked escapes the shown part of a text. It makes a link of a whole http or https address.
func linked(text, shown string) string {
	html := template.HTMLEscapeString(shown)
	if shown != text || !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://") ||
		strings.ContainsFunc(text, func(r rune) bool { return isHidden(r) || unicode.IsSpace(r) }) {
		return html
	}
	if u, err := url.Parse(text); err != nil || u.Host == "" {
		return html
	}
	return `<a href="` + html + `" target="_blank" rel="noopener noreferrer">` + html + `</a>`
}
