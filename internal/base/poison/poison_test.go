package poison

import "testing"

func TestOnlyTheCopiesAreOverwritten(t *testing.T) {
	Enable()
	var l Loans
	original := []byte("row")
	b, s := l.Bytes(original), l.String("name")
	if string(b) != "row" || s != "name" || l.Bytes(nil) != nil || l.Bytes([]byte{}) == nil {
		t.Errorf("before the end: %q and %q; nil and empty must stay apart", b, s)
	}
	l.End()
	if string(b) != "\xfe\xfe\xfe" || s != "\xfe\xfe\xfe\xfe" || string(original) != "row" {
		t.Errorf("after the end: %q and %q, the original is %q", b, s, original)
	}
}
