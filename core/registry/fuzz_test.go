package registry

import (
	"reflect"
	"testing"
)

// Whatever a decoder accepts keeps its meaning when it is encoded again.
func FuzzDecoders(f *testing.F) {
	f.Add((&Change{Expected: 3, Set: "shop", Puts: map[string][]byte{"a": []byte("{}")}, Deletes: []string{"b"}, Closed: []string{"c."}, Reason: "r"}).encode())
	f.Add((&Type{Set: "shop", Number: 7, Encoded: []byte("{}")}).append(nil))
	f.Add(appendSet(nil, []string{"a.", "b."}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := decodeApply(b); err == nil {
			if again, err := decodeApply(c.encode()); err != nil || !reflect.DeepEqual(again, c) {
				t.Errorf("got %+v, %v, want %+v", again, err, c)
			}
		}
		if typ, err := parseType("a", b); err == nil {
			if again, err := parseType("a", typ.append(nil)); err != nil || !reflect.DeepEqual(again, typ) {
				t.Errorf("got %+v, %v, want %+v", again, err, typ)
			}
		}
		if set, err := parseSet("a", b); err == nil {
			if again, err := parseSet("a", appendSet(nil, set.Closed)); err != nil || !reflect.DeepEqual(again, set) {
				t.Errorf("got %+v, %v, want %+v", again, err, set)
			}
		}
		_, _, _ = parseCounts(b) // must not panic
		_, _, _ = typeIn(b, "a")
	})
}
