package textfile

import (
	"bufio"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
)

const markUTF8, markBig, markLittle = "\xef\xbb\xbf", "\xfe\xff", "\xff\xfe"

// read decodes a file byte by byte, so that each character and each line end is split.
func read(file string, unmarked encoding.Encoding) (string, error) {
	text, err := io.ReadAll(NewReader(bufio.NewReader(iotest.OneByteReader(strings.NewReader(file))), unmarked))
	return string(text), err
}

func TestTextIsReadAsWindowsSavesIt(t *testing.T) {
	t.Parallel()
	want := strings.Repeat("aü😀\r\n", 2000)
	little, big := strings.Repeat("a\x00\xfc\x00\x3d\xd8\x00\xde\r\x00\n\x00", 2000), strings.Repeat("\x00a\x00\xfc\xd8\x3d\xde\x00\x00\r\x00\n", 2000)
	for _, file := range []string{want, markUTF8 + want, markLittle + little, markBig + big} {
		if got, err := Decode([]byte(file)); string(got) != want || err != nil {
			t.Errorf("%.20q: got %.20q, %v", file, got, err)
		}
		if got, err := read(file, nil); got != want || err != nil {
			t.Errorf("%.20q as a stream: got %.20q, %v", file, got, err)
		}
	}
}

func TestJoinedFilesKeepEachBlockOfPEM(t *testing.T) {
	t.Parallel()
	const block = "-----BEGIN CERTIFICATE-----\r\nYQ==\r\n-----END CERTIFICATE-----\r\n"
	wide := markLittle + strings.Join(strings.Split(block, ""), "\x00") + "\x00"
	for _, file := range []string{block + block, block + markUTF8 + block, markUTF8 + block + markUTF8 + block, wide + wide} {
		if got, err := Decode([]byte(file)); string(got) != block+block || err != nil {
			t.Errorf("%q: got %q, %v", file, got, err)
		}
	}
}

func TestAMarkOverrulesTheGivenEncoding(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"Plze\xf2", markUTF8 + "Plzeň"} {
		if got, err := read(file, charmap.Windows1250); got != "Plzeň" || err != nil {
			t.Errorf("%q: got %q, %v", file, got, err)
		}
	}
	if _, err := read("a\n\x81", charmap.Windows1250); err == nil || !strings.HasPrefix(err.Error(), "line 2 does not fit") {
		t.Errorf("a byte without a character gives %v", err)
	}
}

func TestAnotherEncodingIsReportedWithItsLine(t *testing.T) {
	t.Parallel()
	for file, line := range map[string]int{
		"ü\r\n\r\nM\xfcller\r\n\xfc": 3, "a\rb\r\xfc": 3, markUTF8 + "\xfc": 1, markLittle + "a": 1, "a\x00\n\x00": 1, "\ufffd\n\x00": 2,
		strings.Repeat("ü\n", 9000) + "\xc3": 9001,
	} {
		_, inMemory := Decode([]byte(file))
		_, streamed := read(file, nil)
		for _, err := range []error{inMemory, streamed} {
			if wrong, ok := errors.AsType[*EncodingError](err); !ok || wrong.Line != line || wrong.Cut != (line == 9001) {
				t.Errorf("%.20q: got %#v, want line %d", file, err, line)
			}
		}
	}
}

func TestBinaryDataKeepsItsBytes(t *testing.T) {
	t.Parallel()
	for _, data := range []string{"", "a\x00b\x00", markLittle + "\x00\x00", markBig + "\xd8\x3d", markUTF8 + "\xff", markUTF8 + "\x00", "\xff\xd8\xff"} {
		if got := Unmark([]byte(data)); string(got) != data {
			t.Errorf("%q became %q", data, got)
		}
	}
}
