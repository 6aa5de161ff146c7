package eventdata

import "strings"

// MaxWrong limits the wrong fields that one answer reports.
const MaxWrong = 20

// Invalid says which fields of a request are wrong.
type Invalid []WrongField

// Error returns all fields with their reasons.
func (e Invalid) Error() string {
	texts := make([]string, len(e))
	for i, f := range e {
		texts[i] = strings.TrimSpace(f.Pointer + " " + f.Detail)
	}
	return strings.Join(texts, "; ")
}

// Err returns nil if no field is wrong.
func (e Invalid) Err() error {
	if len(e) == 0 {
		return nil
	}
	return e
}

// WrongField says why one field is wrong.
type WrongField struct {
	Pointer string `json:"pointer"` // a JSON pointer; empty: the whole data
	Detail  string `json:"detail"`
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// PointerTo returns the JSON pointer of a field.
func PointerTo(name string) string { return "/" + pointerEscapes.Replace(name) }

var pointerNames = strings.NewReplacer("~1", "/", "~0", "~")

// FieldAt returns the field to which a pointer leads, or "" for the whole data. Handlers may write the
// pointer as a URL's fragment, as RFC 9457 does.
func FieldAt(pointer string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(pointer, "#"), "/"), "/")
	return pointerNames.Replace(name)
}
