package table

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// The letters outside ASCII of each language, in lower case.
var (
	western  = []string{"äöüß", "àâæçéèêëîïôœùûüÿ", "áéíñóúüºª", "áâãàçéêíóôõúºª", "àèéìòù", "åäöæøé", "áðéíóúýþæö"}
	central  = []string{"áčďéěíňóřšťúůýž", "áäčďéíĺľňóôŕšťúýž", "ąćęłńóśźż", "áéíóöőúüű", "ăâîşţ", "čćđšž"}
	turkish  = []string{"çğıöşüâîû"}
	baltic   = []string{"ąčęėįšųūž", "āčēģīķļņšūž"}
	cyrillic = []string{"абвгдеёжзийклмнопрстуфхцчшщъыьэюяґєіїўђјљњћџѓѕќ"}
	greek    = []string{"αβγδεζηθικλμνξοπρσςτυφχψωάέήίόύώϊϋΐΰ"}
)

// punctuation occurs in all languages.
const punctuation = "‘’“”„«»–—…¡¿°€£§©®™\u00a0"

// codePage is an encoding of one byte for each character, in which spreadsheets save files.
type codePage struct {
	name      string
	charmap   *charmap.Charmap
	alphabets []string
}

var (
	assumedPage = codePage{"windows-1252", charmap.Windows1252, western}
	otherPages  = []codePage{
		{"windows-1250", charmap.Windows1250, central},
		{"windows-1251", charmap.Windows1251, cyrillic},
		{"windows-1253", charmap.Windows1253, greek},
		{"windows-1254", charmap.Windows1254, turkish},
		{"windows-1257", charmap.Windows1257, baltic},
		{"iso-8859-2", charmap.ISO8859_2, central},
		{"macintosh", charmap.Macintosh, western},
		{"ibm850", charmap.CodePage850, western},
		{"ibm852", charmap.CodePage852, central},
	}
)

func (p codePage) decode(raw string) string {
	text := make([]rune, len(raw))
	for i := range text {
		text[i] = p.charmap.DecodeByte(raw[i])
	}
	return string(text)
}

// fit returns the alphabet that spells the most cells, and the number of these cells.
func (p codePage) fit(cells []example) (best string, most int) {
	for _, alphabet := range p.alphabets {
		spelled := 0
		for _, e := range cells {
			if oddities(p.decode(e.cell), alphabet) == 0 {
				spelled++
			}
		}
		if best == "" || spelled > most {
			best, most = alphabet, spelled
		}
	}
	return best, most
}

// oddities counts the characters that a language with this alphabet would not have at their places.
func oddities(text, alphabet string) (n int) {
	previous := ' '
	for _, r := range text {
		foreign, lower := r >= utf8.RuneSelf, unicode.ToLower(r)
		inWord := unicode.IsLetter(previous) && unicode.IsLetter(r)
		switch {
		case foreign && lower >= utf8.RuneSelf && !strings.ContainsRune(alphabet, lower) && !strings.ContainsRune(punctuation, r),
			foreign && unicode.IsUpper(r) && unicode.IsLower(previous),
			inWord && unicode.Is(unicode.Latin, r) != unicode.Is(unicode.Latin, previous):
			n++
		}
		previous = r
	}
	return n
}

// guess is an opinion about a file that is read as Windows-1252. It decides nothing, and only serves messages.
type guess struct {
	// likely are the other encodings in which the file reads differently, and at least as well.
	likely []codePage
	// suspect is the cell that is most probably wrong, in the file's own bytes. It is zero if all cells are ASCII.
	suspect example
}

func (g guess) String() string {
	text := example{g.suspect.place, assumedPage.decode(g.suspect.cell)}.String()
	for i, p := range g.likely {
		joint := " or"
		if i == 0 {
			joint = ", which may be"
		}
		text += fmt.Sprintf("%s %q in %s", joint, p.decode(g.suspect.cell), p.name)
	}
	return text
}

// guessEncoding reads the file again, and tries the usual code pages on its cells.
func (t *Table) guessEncoding() (g guess, _ error) {
	cells, err := t.foreignCells()
	alphabet, best := assumedPage.fit(cells)
	best = max(best, len(cells)/2+1)
	for _, p := range otherPages {
		_, spelled := p.fit(cells)
		differs := slices.ContainsFunc(cells, func(e example) bool { return p.decode(e.cell) != assumedPage.decode(e.cell) })
		if differs && spelled > best {
			g.likely, best = nil, spelled
		}
		if differs && spelled == best {
			g.likely = append(g.likely, p)
		}
	}
	highest := -1
	for _, e := range cells {
		if n := g.suspicion(e.cell, alphabet); n > highest {
			g.suspect, highest = e, n
		}
	}
	return g, err
}

// suspicion counts a cell's characters that the likely encodings read differently. Without such an encoding, it
// counts the characters that do not fit the file's language.
func (g guess) suspicion(raw, alphabet string) (n int) {
	if len(g.likely) == 0 {
		return oddities(assumedPage.decode(raw), alphabet)
	}
	for _, p := range g.likely {
		for _, b := range []byte(raw) {
			if p.charmap.DecodeByte(b) != assumedPage.charmap.DecodeByte(b) {
				n++
			}
		}
	}
	return n
}

// foreignCells returns a sample of the cells that are not ASCII, in the file's own bytes.
func (t *Table) foreignCells() ([]example, error) {
	raw, err := t.open()
	if err != nil {
		return nil, err
	}
	in := records{in: bufio.NewReader(raw), separator: t.layout.separator}
	s := cellSample{has: map[string]bool{}}
	for err = in.skipTo(t.layout.header.line); err == nil; {
		var r record
		r, err = in.next()
		for _, cell := range r.cells {
			s.add(r.place, cell)
		}
		if errors.Is(err, errQuote) || errors.Is(err, errLong) {
			err = nil // only the decoded text decides whether a row is valid
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return s.cells, err
}

// sampleCells is how many different cells a cellSample takes without a reason.
const sampleCells = 500

// cellSample has the first cells that are not ASCII, and each later cell with a new character.
type cellSample struct {
	cells []example
	has   map[string]bool
	bytes [256]bool // those of the cells
}

// add cuts a long cell into pieces, so that a message shows the doubtful part.
func (s *cellSample) add(at place, cell string) {
	for cell != "" {
		end := len(cell)
		if end > maxShown {
			end = strings.LastIndexByte(cell[:maxShown], ' ') + 1
		}
		if end == 0 {
			end = maxShown
		}
		s.addPiece(example{at, strings.Trim(cell[:end], " ")})
		cell = cell[end:]
	}
}

func (s *cellSample) addPiece(e example) {
	wanted := false
	for _, b := range []byte(e.cell) {
		wanted = wanted || b >= utf8.RuneSelf && (len(s.cells) < sampleCells || !s.bytes[b])
		s.bytes[b] = true
	}
	if wanted && !s.has[e.cell] {
		e.cell = strings.Clone(e.cell)
		s.has[e.cell] = true
		s.cells = append(s.cells, e)
	}
}
