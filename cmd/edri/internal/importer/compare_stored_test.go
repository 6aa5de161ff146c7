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
		// Either February is refused with an error that matches refusal, or its last event has this data.
		refusal, data string
	}{
		{january: "k,zip\na,01067", february: "k,zip\nb,10115", data: `{"k":"b","zip":"10115"}`},
		{january: "k,v,w\na,x,x", february: "k,v,w\nb,13.10.2011,1.5\nc,14.10.2011,?", data: `{"k":"c","v":"14.10.2011","w":"?"}`},
		{january: "k,v\na,13.10.2011", february: "k,v\nb,14.10.2011", data: `{"k":"b","v":"2011-10-14"}`},
		{january: "k,n\na,1", february: "k,n\nb,NA", data: `{"k":"b","n":null}`},
		{january: "k,n\na,1", february: "k,n,m\nb,2.5,x", data: `{"k":"b","n":2.5,"m":"x"}`},
		{january: "k,n,N\na,1,2", february: "k,N\nb,3", data: `{"k":"b","N":3}`},
		{january: "k,zip\na,01067", february: "k,zip\nb,10115", with: table.Options{Changes: []string{"zip"}}, data: `{"k":"b","zip":10115}`},
		{january: `{"to":{"zip":"01067"}}`, february: `{"to":{"zip":10115}}`, data: `{"to":{"zip":"10115"}}`},
		{january: `{"k":"A","v":1}` + "\n" + `{"k":"B","v":"x"}`, february: `{"k":"A","v":2}` + "\n" + `{"k":"B","v":"y"}`, with: table.Options{TypeColumn: "k"}, data: `{"k":"B","v":"y"}`},

		{january: "k,zip\na,10115", february: "k,zip\nb,10115\nc,01067", refusal: `has the number 10115, but line 3 has the string "01067"; .* --accept-change "zip"`},
		{january: "k,zip\na,10115", february: "k,zip\nb,10115", with: table.Options{Strings: []string{"zip"}}, refusal: `leave out --string "zip"`},
		{january: "k,zip\na,x", february: "k,zip\nb,$5", with: table.Options{Numbers: []string{"zip"}}, refusal: "from string to number"},
		{january: "k,n\na,1", february: "k,n\nb,?", refusal: "give --null"},
		{january: "k,n\na,1", february: "k,n\nb,true", refusal: "from number to boolean"},
		{january: "k,order_total\na,1", february: "k,Order Total\nb,2", refusal: `"Order Total" is spelled "order_total" in the stored events`},
		{january: sparse, february: "k,zip\nb,01067", refusal: "from number to string"},
		{january: `{"to":[{"zip":10115}]}`, february: `{"to":[{"zip":"01067"}]}`, refusal: `column "to\[\*\].zip" changes from number to string`},
		{january: `{"zip":10115}`, february: "k,zip\nb,01067", refusal: "from number to string"},
		{january: `{"k":"C","v":1}` + "\n" + `{"k":"D","v":"x"}`, february: `{"k":"C","v":2}` + "\n" + `{"k":"D","v":3}`, with: table.Options{TypeColumn: "k"}, refusal: "strings in another type"},
	} {
		if test.with.TypeColumn == "" {
			test.with.Type = fmt.Sprint("type", n)
		}
		january := s.file(fmt.Sprint("january", n), test.january, table.Options{Type: test.with.Type, TypeColumn: test.with.TypeColumn})
		january.NewRows = true
		must(s.run(t.Context(), january))
		before := len(s.events())
		february := s.file(fmt.Sprint("february", n), test.february, test.with)
		february.NewRows = true
		_, err := s.run(t.Context(), february)
		all := s.events()
		if test.refusal == "" {
			if got := string(all[len(all)-1].Data); err != nil || got != test.data {
				t.Errorf("%q after %q gives %s and %v, want %s", test.february, test.january, got, err, test.data)
			}
			continue
		}
		if len(all) != before || !regexp.MustCompile(test.refusal).MatchString(fmt.Sprint(err)) {
			t.Errorf("%q after %.30q gives %v, want %q", test.february, test.january, err, test.refusal)
		}

		// With the flag, February is stored. Repeating January then adds nothing, so it is no reason to fail.
		february.Table.Changes = []string{"zip", "n", "v", "Order Total", "to[*].zip"}
		must(s.run(t.Context(), february))
		if _, err := s.run(t.Context(), january); err != nil || len(s.events()) == before {
			t.Errorf("%.30q again gives %v", test.january, err)
		}
	}
}
