package importer

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/cmd/edri/internal/table"
)

func TestAColumnIsComparedWithTheStoredEvents(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	sparse := "k,zip\nx,10115\n" + strings.Repeat("x,\n", 2*maxBatchLines)
	for n, test := range []struct {
		january, february string
		with              table.Options // for February
		want              string
	}{
		{"k,zip\na,10115", "k,zip\nb,10115\nc,01067", table.Options{}, `has the number 10115, but line 3 has the string "01067"; to keep one type, import all files again under another --type, with --string "zip"`},
		{"k,zip\na,01067", "k,zip\nb,10115", table.Options{}, `from string to number, .* give --string "zip"`},
		{"k,zip\na,01067", "k,zip\nb,10115", table.Options{Strings: []string{"zip"}}, ""},
		{"k,zip\na,10115", "k,zip\nb,10115", table.Options{Strings: []string{"zip"}}, `leave out --string "zip"`},
		{"k,n\na,1", "k,n\nb,?", table.Options{}, "give --null"},
		{"k,n\na,1", "k,n\nb,?", table.Options{Nulls: []string{"?"}}, ""},
		{"k,n\na,1", "k,n\nb,true", table.Options{}, "from number to boolean"},
		{"k,n\na,1", "k,n,m\nb,2.5,x", table.Options{}, ""},
		{"k,order_total\na,1", "k,Order Total\nb,2", table.Options{}, `"Order Total" is spelled "order_total" in the stored events`},
		{"k,n,N\na,1,2", "k,n,N\nb,3,4", table.Options{}, ""},
		{sparse, "k,zip\nb,01067", table.Options{}, "from number to string"},
		{`{"to":[{"zip":10115}]}`, `{"to":[{"zip":"01067"}]}`, table.Options{}, `column "to\[\*\].zip" changes from number to string`},
		{`{"to":{"zip":"01067"}}`, `{"to":{"zip":10115}}`, table.Options{Strings: []string{"to.zip"}}, ""},
		{`{"zip":10115}`, "k,zip\nb,01067", table.Options{}, "from number to string"},
		{`{"k":"A","v":1}` + "\n" + `{"k":"B","v":"x"}`, `{"k":"A","v":2}` + "\n" + `{"k":"B","v":"y"}`, table.Options{TypeColumn: "k"}, ""},
		{`{"k":"C","v":1}` + "\n" + `{"k":"D","v":"x"}`, `{"k":"C","v":2}` + "\n" + `{"k":"D","v":3}`, table.Options{TypeColumn: "k"}, `of the type "D" has the string "x"`},
	} {
		if test.with.TypeColumn == "" {
			test.with.Type = fmt.Sprint("type", n)
		}
		january := s.file(fmt.Sprint("january", n), test.january, table.Options{Type: test.with.Type, TypeColumn: test.with.TypeColumn})
		must(s.run(t.Context(), january))
		before, said := len(s.events()), ""
		february := s.file(fmt.Sprint("february", n), test.february, test.with)
		february.Note = func(format string, args ...any) { said += fmt.Sprintf(format, args...) }
		february.FailOnWarning = true
		_, err := s.run(t.Context(), february)
		if warns := test.want != ""; (err != nil) != warns || (len(s.events()) == before) != warns || !regexp.MustCompile(test.want).MatchString(said) {
			t.Errorf("%q after %.30q gives %v and %q, want %q", test.february, test.january, err, said, test.want)
		}

		// Without the flag, February is stored. Repeating January then adds nothing, so it is no reason to fail.
		february.FailOnWarning, january.FailOnWarning = false, true
		must(s.run(t.Context(), february))
		if _, err := s.run(t.Context(), january); err != nil || len(s.events()) == before {
			t.Errorf("%.30q again gives %v", test.january, err)
		}
	}
}
