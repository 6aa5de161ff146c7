package encryption

import (
	"errors"
	"strings"
	"testing"
)

func TestTheFirstKeyEncryptsAndAllKeysDecrypt(t *testing.T) {
	older, _ := NewKey()
	newer, _ := NewKey()
	one, oneErr := ParseKeys(older)
	both, bothErr := ParseKeys(strings.ReplaceAll(newer+"\n"+older, "\n", " \r\n"))
	if err := errors.Join(oneErr, bothErr, both.Check(one.Current())); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(newer, both.Current().String()) || !errors.Is(one.Check(both.Current()), ErrKey) {
		t.Errorf("the key %s encrypts, want the first key of the file", both.Current())
	}
}

func TestErrorsNeverQuoteAKey(t *testing.T) {
	key, _ := NewKey()
	_, cutOff := ParseKeys(key[:len(key)-2])
	_, asPath := ReadKeys(key)
	_, empty := ParseKeys("# only a comment")
	for _, err := range []error{cutOff, asPath, empty} {
		if err == nil || IsKey(err.Error()) {
			t.Errorf("got %v, want an error without the key", err)
		}
	}
}
