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
	e, err := htmlindex.Get(cmp.Or(name, assumedPage.name))
	if err != nil {
		e, _ = ianaindex.IANA.Encoding(name) // has the code pages of DOS
	}
	return e
}

// checkEncoding fails if a record was decoded wrongly.
func (t *Table) checkEncoding(r record) error {
	assumed := t.options.Encoding == ""
	for _, cell := range r.cells {
		switch {
		case strings.IndexByte(cell, 0) >= 0:
			return fmt.Errorf("line %d has binary data: save the file as CSV in UTF-8", r.line)
		case !utf8.ValidString(cell):
			return fmt.Errorf("line %d %w", r.line, errNotUTF8)
		case t.encoding == nil, utf8.RuneCountInString(cell) == len(cell):
		case assumed && (strings.ContainsRune(cell, utf8.RuneError) || notWestern.MatchString(cell)):
			return t.refuseEncoding(example{r.place, cell})
		case strings.ContainsRune(cell, utf8.RuneError):
			return t.misread(example{r.place, cell})
		}
	}
	return nil
}

// refuseEncoding returns the error for a cell that cannot be Windows-1252.
func (t *Table) refuseEncoding(cell example) error {
	g, err := t.guessEncoding()
	if err != nil {
		return err
	}
	if len(g.likely) > 0 {
		return t.misread(g)
	}
	return t.misread(cell)
}

func (t *Table) misread(evidence fmt.Stringer) error {
	return fmt.Errorf("the file is not UTF-8, and as %s, %s: give the right --encoding", cmp.Or(t.options.Encoding, assumedPage.name), evidence)
}

// warnOfEncoding warns if the encoding is only assumed.
func (t *Table) warnOfEncoding() error {
	if t.encoding == nil || t.options.Encoding != "" {
		return nil
	}
	g, err := t.guessEncoding()
	if err == nil && g.suspect.line != 0 {
		t.warn(warnings.CSVEncoding, "the file is not UTF-8, so it is read as windows-1252, and %s; give the right --encoding, even if that is windows-1252", g)
	}
	return err
}
