package table

import (
	"fmt"
	"strings"
	"testing"
)

func TestADoubtfulEncodingShowsTheMostSuspiciousCellAndTheLikelyEncodings(t *testing.T) {
	t.Parallel()
	var french strings.Builder
	for n := range 2 * sampleCells {
		fmt.Fprintf(&french, "café %d;x\n", n)
	}
	for _, test := range []struct{ encoding, text, want string }{
		{"windows-1250", "Název;Částka;Město\nKáva;120;Plzeň", `line 1 has "Èástka", which may be "Částka" in windows-1250 or "Částka" in iso-8859-2;`},
		{"windows-1250", "a;b\nKáva;x\nx;Dvořák", `line 3 has "Dvoøák", which may be "Dvořák" in windows-1250`},
		{"windows-1250", "a;b\nKáva;Šťastný", `"Šťastný" in windows-1250`},
		{"windows-1250", "a;b\nKraków;Łódź", `"Łódź" in windows-1250`},
		{"windows-1250", "a;b\nx;Káva " + strings.Repeat("a dort ", 50) + "v Plzni, večer", `večer" in windows-1250`},
		{"windows-1250", "a;b\n" + french.String() + "Plzeň;x", `line 1002 has "Plzeò", which may be "Plzeň" in windows-1250`},
		{"iso-8859-2", "a;b\nKošice;Žilina", `"Košice" in iso-8859-2`},
		{"windows-1254", "Ürün;Şehir\nÇay;Ağrı", `line 2 has "Aðrý", which may be "Ağrı" in windows-1254;`},
		{"windows-1251", "a;b\nПривет;мир", `"Привет" in windows-1251`},
		{"windows-1253", "a;b\nΑθήνα;Βόλος", `in windows-1253`},
		{"windows-1257", "a;b\nRīga;Jūrmala\nCēsis;Ķekava", `in windows-1257`},
		{"macintosh", "a;b\nKöln;München", `in macintosh`},
		{"windows-1252", "a;b\nKöln;München", `line 2 has "Köln"; give`},
	} {
		raw, err := encodingNamed(test.encoding).NewEncoder().String(test.text)
		if err != nil {
			t.Fatal(err)
		}
		table, err := scan(raw, Options{})
		if got := fmt.Sprint(err, messages(table)); !strings.Contains(got, test.want) {
			t.Errorf("%.40q in %s gives %s, want %s", test.text, test.encoding, got, test.want)
		}
		if table, err := scan(raw, Options{Encoding: test.encoding}); err != nil || table.Warnings != nil {
			t.Errorf("%.40q with --encoding gives %v, %s", test.text, err, messages(table))
		}
	}
}
