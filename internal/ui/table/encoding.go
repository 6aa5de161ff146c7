package table

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"

	"github.com/edri-io/edri/internal/base/warnings"
)

// errNotUTF8 makes Scan begin again with another encoding.
var errNotUTF8 = errors.New("is not UTF-8")

// notWestern matches the traces of other encodings in text that was read as Windows-1252: a word of
// another script, a symbol within a word, or a character of UTF-8.
var notWestern = regexp.MustCompile(`[À-ÿ]{4}|\pL[¹³¿¥£¾ƒˆ‡†‰‚„]\pL|\p{Ll}[ŸŠŽ]|[ÂÃ][\x{a0}-¿]|â€`)

// encodingNamed returns nil for an unknown name.
func encodingNamed(name string) encoding.Encoding {
	e, err := htmlindex.Get(cmp.Or(name, "windows-1252"))
	if err != nil {
		e, _ = ianaindex.IANA.Encoding(name) // has the code pages of DOS
	}
	return e
}

// checkEncoding fails if a record was decoded wrongly. It warns once of an encoding that is only assumed.
func (t *Table) checkEncoding(r record) error {
	assumed := t.options.Encoding == ""
	for _, cell := range r.cells {
		switch {
		case strings.IndexByte(cell, 0) >= 0:
			return fmt.Errorf("line %d has binary data: save the file as CSV in UTF-8", r.line)
		case !utf8.ValidString(cell):
			return fmt.Errorf("line %d %w", r.line, errNotUTF8)
		case t.encoding == nil, utf8.RuneCountInString(cell) == len(cell):
		case strings.ContainsRune(cell, utf8.RuneError), assumed && notWestern.MatchString(cell):
			return fmt.Errorf("the file is not UTF-8, and as %s, %s: give the right --encoding",
				cmp.Or(t.options.Encoding, "windows-1252"), example{r.line, cell})
		case assumed && !t.toldEncoding:
			t.toldEncoding = true
			t.warn(warnings.CSVEncoding, "the file is not UTF-8, so it is read as windows-1252, and %s; if that is wrong, give --encoding", example{r.line, cell})
		}
	}
	return nil
}
