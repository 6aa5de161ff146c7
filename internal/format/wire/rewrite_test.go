package wire

import (
	"bytes"
	"strings"
	"testing"
)

func TestMessagesAreRewrittenFieldByField(t *testing.T) {
	t.Parallel()
	message := append(AppendBytes(AppendBytes(nil, 1, "a"), 3, "b"), 4<<3, 0) // the zero is the value of a oneof
	torn := message[:len(message)-3]
	flag := func(number uint32) []byte { return AppendBool(nil, number, true) }
	for name, c := range map[string]struct {
		got  []byte
		want string
	}{
		"rewrite":               {Rewrite(message, 3, bytes.ToUpper), "1=61 3=42 4=0"},
		"rewrite a number":      {Rewrite(message, 4, bytes.ToUpper), "1=61 3=62 4=0"},
		"insert in the middle":  {Insert(message, 2, flag(2)), "1=61 2=1 3=62 4=0"},
		"insert at the end":     {Insert(message, 9, flag(9)), "1=61 3=62 4=0 9=1"},
		"insert a known number": {Insert(message, 4, flag(4)), "1=61 3=62 4=0"},
		"the original":          {message, "1=61 3=62 4=0"},
	} {
		if fields, err := walked(c.got); err != nil || strings.Join(fields, " ") != c.want {
			t.Errorf("%s: got %q and %v, want %s", name, fields, err, c.want)
		}
	}
	if !bytes.Equal(Rewrite(torn, 1, bytes.ToUpper), torn) || !bytes.Equal(Insert(torn, 2, flag(2)), torn) {
		t.Error("a malformed message was changed")
	}
	if found, missing := Find(message, 3), Find(message, 2); string(found.Bytes) != "b" || missing.Number != 0 {
		t.Errorf("found %q and field %d", found.Bytes, missing.Number)
	}
}
