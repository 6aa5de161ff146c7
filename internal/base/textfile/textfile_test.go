package textfile

import (
	"errors"
	"testing"
)

func TestTextIsReadAsWindowsSavesIt(t *testing.T) {
	t.Parallel()
	const want = "aü😀\r\n"
	const little, big = "a\x00\xfc\x00\x3d\xd8\x00\xde\r\x00\n\x00", "\x00a\x00\xfc\xd8\x3d\xde\x00\x00\r\x00\n"
	for _, file := range []string{want, markUTF8 + want, markLittle + little, markBig + big, little, big} {
		if got, err := Decode([]byte(file)); string(got) != want || err != nil {
			t.Errorf("%q: got %q, %v, want %q", file, got, err, want)
		}
	}
}

func TestAnotherEncodingIsReportedWithItsLine(t *testing.T) {
	t.Parallel()
	for file, line := range map[string]int{"ü\r\n\r\nM\xfcller\r\n\xfc": 3, markUTF8 + "\xfc": 1, markLittle + "a": 1} {
		var wrong *EncodingError
		if _, err := Decode([]byte(file)); !errors.As(err, &wrong) || wrong.Line != line {
			t.Errorf("%q: got %v, want line %d", file, err, line)
		}
	}
}

func TestBinaryDataKeepsItsBytes(t *testing.T) {
	t.Parallel()
	for _, data := range []string{"", "a\x00b\x00", markLittle + "\x00\x00", markBig + "\xd8\x3d", markUTF8 + "\xff"} {
		if got := Unmark([]byte(data)); string(got) != data {
			t.Errorf("%q became %q", data, got)
		}
	}
}
