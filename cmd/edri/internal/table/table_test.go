package table

import (
	"encoding/json"
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func scan(text string, o Options) (*Table, error) {
	return decided(Scan(func() (io.Reader, error) { return strings.NewReader(text), nil }, o))
}

func decided(table *Table, err error) (*Table, error) {
	if err != nil {
		return nil, err
	}
	return table, table.Decide(nil)
}

// read returns one member of each event, or the errors, between spaces.
func read(t *testing.T, text string, o Options, member string) string {
	t.Helper()
	o.Type = "row"
	table, err := scan(text, o)
	return membersOf(t, text, table, err, member)
}

func membersOf(t *testing.T, text string, table *Table, err error, member string) string {
	t.Helper()
	if err != nil {
		return "error: " + err.Error()
	}
	rows, err := table.Rows("")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return strings.Join(got, " ")
		}
		if err == nil && row.JSON == nil && row.Err == nil {
			continue // the row has no value
		}
		var members map[string]json.RawMessage
		if err := errors.Join(err, json.Unmarshal(row.JSON, &members)); err != nil {
			t.Fatalf("%q gives %s: %v", text, row.JSON, err)
		}
		if _, err := event.DecodeExportedJSON(row.JSON); (err == nil) != (row.Err == nil) {
			t.Fatalf("%s: decoding gives %v, but the row has %v", row.JSON, err, row.Err)
		}
		if row.Err != nil {
			members[member] = []byte("bad: " + row.Err.Error())
		}
		got = append(got, string(members[member]))
	}
}

func TestFilesAsSpreadsheetsSaveThemHaveTheSameRowsAndDigests(t *testing.T) {
	t.Parallel()
	const want = `{"city":"Köln","zip":"00501","n":7} {"city":"a\n\"b\"","zip":"10115","n":null}`
	const plain = "city,zip,n\nKöln,00501,7\n\"a\n\"\"b\"\"\",10115,\n"
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(plain) }
	reference, _ := scan(plain, Options{})
	for _, text := range []string{
		plain, with(",", ";"), with(",", "\t"), with(",", "|"), with("\n", "\r\n"), with("\n", "\r"),
		"sep=:\r\n" + with(",", ":"), strings.TrimSpace(plain), plain + "\x1a", with("7\n", "7\n\n,,\n \n"), with("7", `"7"`),
		"Orders\n" + plain, "Orders,,\n,,\n" + plain, "Orders, March\n\n" + plain, "# a, b\n" + plain,
		"a\nb\nc\nd\ne\n" + with(",", ";"), with("7\n", "7\n\ufeffcity,zip,n\n"), with("n\n", "n,\n", "7\n", "7,\n", ",\n", ",,\n"),
	} {
		if got := read(t, text, Options{}, "data"); got != want {
			t.Errorf("%q gives %s", text, got)
		}
		if table, _ := scan(text, Options{}); table.Digests != reference.Digests {
			t.Errorf("%q has other digests", text)
		}
	}
}

func TestAColumnHasOneType(t *testing.T) {
	t.Parallel()
	for cells, want := range map[string]string{
		"1|-2.50|.5|+3|1e-3| 4 |NA|":     "1 -2.50 0.5 3 1e-3 4 null null",
		"0.12345678901234567890123":      "0.12345678901234567890123",
		"1,234.5|1,234|1'000":            "1234.5 1234 1000",
		"1.234,5|1.234|1 234,5|−7":       "1234.5 1234 1234.5 -7",
		"501|00501":                      `"501" "00501"`,
		"1|9007199254740993":             `"1" "9007199254740993"`,
		"+4930123456":                    `"+4930123456"`,
		"12e999":                         `"12e999"`,
		"1,5|2":                          "1.5 2",
		"DE|NA| 5\" disk":                `"DE" "NA" " 5\" disk"`,
		"1.2.10":                         `"1.2.10"`,
		"TRUE|false|NULL":                "true false null",
		"01/02/2024|13/02/2024":          `"2024-02-01" "2024-02-13"`,
		"1/2/2024 12:05 AM|2/13/2024":    `"2024-01-02T00:05:00" "2024-02-13"`,
		"Feb 1, 2024|02-Mar-2024":        `"2024-02-01" "2024-03-02"`,
		"2011-10-11 13:45:40.276+02:00|": `"2011-10-11T13:45:40.276+02:00" null`,
	} {
		got := read(t, "k;v\nx;"+strings.ReplaceAll(cells, "|", "\nx;"), Options{}, "data")
		if got := strings.NewReplacer(`{"k":"x","v":`, "", "}", "").Replace(got); got != want {
			t.Errorf("%s gives %s, want %s", cells, got, want)
		}
	}
}

func TestADoubtNamesTheFlagThatSettlesIt(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		text, flag string
		with       Options
		want       string
	}{
		{"a;b\nx;1,234", "--decimal", Options{Decimals: []string{"comma"}}, `{"a":"x","b":1.234}`},
		{"a;b\nx;1.234", "--decimal", Options{Decimals: []string{"comma"}}, `{"a":"x","b":1234}`},
		{"lat\tprice\n52.5163\t1,799", "--decimal", Options{Decimals: []string{"comma"}}, `{"lat":52.5163,"price":1.799}`},
		{"lat;price\n52.516;12,50", "--decimal", Options{Decimals: []string{"point"}}, `{"lat":52.516,"price":12.50}`},
		{"lat;price\n52.516;1,799", "--decimal", Options{Decimals: []string{"lat=point", "comma"}}, `{"lat":52.516,"price":1.799}`},
		{"a\n1.234", "--decimal", Options{Decimals: []string{"comma"}}, `{"a":1234}`},
		{"a,b\nx,\"1,2\"", "--decimal", Options{Decimals: []string{"comma"}}, `{"a":"x","b":1.2}`},
		{"a,b\n13/02/2024,01/02/2024", "--date-order", Options{DateOrder: "dmy"}, `{"a":"2024-02-13","b":"2024-02-01"}`},
		{"a,b\nx,$103.00", "--number", Options{Numbers: []string{"b"}}, `{"a":"x","b":103.00}`},
		{"a,b\nx,3.10\ny,3.1", "--number", Options{Numbers: []string{"b"}}, `{"a":"x","b":3.10} {"a":"y","b":3.1}`},
		{"a,b\nx,12E3", "--string", Options{Strings: []string{"b"}}, `{"a":"x","b":"12E3"}`},
		{"a,b\nx,NA", `--null "NA"`, Options{Nulls: []string{"NA"}}, `{"a":"x","b":null}`},
		{"a,b\nx,1\n,Total", "--totals", Options{Totals: "skip"}, `{"a":"x","b":1}`},
		{"a,b\nx,1\nSum,1\n,", "--totals", Options{Totals: "keep"}, `{"a":"x","b":1} {"a":"Sum","b":1}`},
		{"a,b\nx,1\nTotal,1\n,\nSource: sales,\nIn euros", "--totals", Options{Totals: "skip"}, `{"a":"x","b":1}`},
		{"Sales report,First quarter\n\nname,city\nAnn,Rome", "--header-line", Options{HeaderLine: 3}, `{"name":"Ann","city":"Rome"}`},
		{"x y\n1 2", "--separator", Options{Separator: " "}, `{"x":1,"y":2}`},
		{"0 0\n1 1", "--separator", Options{Separator: " ", Columns: []string{"x", "y"}}, `{"x":0,"y":0} {"x":1,"y":1}`},
		{"a,b\nx,\"1,2\"", "--string", Options{Strings: []string{"b"}}, `{"a":"x","b":"1,2"}`},
		{"a\n01/02/2024", "--date-order", Options{DateOrder: "mdy"}, `{"a":"2024-01-02"}`},
		{"a\n13/02/99", "--date-order", Options{DateOrder: "dmy"}, `{"a":"1999-02-13"}`},
		{"x,1\ny,2", "--columns", Options{Columns: []string{"a", "b"}}, `{"a":"x","b":1} {"a":"y","b":2}`},
		{"Orders,March\na,b\nx,1", "--header-line", Options{HeaderLine: 2}, `{"a":"x","b":1}`},
		{"a,b\nx,p\nb,a", "--header-line 1", Options{HeaderLine: 1}, `{"a":"x","b":"p"} {"a":"b","b":"a"}`},
		{"a,b,c;d\nx,y,z;z", "--separator", Options{Separator: ","}, `{"a":"x","b":"y","c;d":"z;z"}`},
		{"a,b\n1,2\n3", "--short-rows", Options{ShortRows: true}, `{"a":1,"b":2} {"a":3,"b":null}`},
	} {
		if got := read(t, test.text, Options{}, "data"); !strings.Contains(got, test.flag) {
			t.Errorf("%q gives %s, want an error with %s", test.text, got, test.flag)
		}
		if got := read(t, test.text, test.with, "data"); got != test.want {
			t.Errorf("%q with %s gives %s, want %s", test.text, test.flag, got, test.want)
		}
	}
}

func TestOddHeadersAndRows(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a,a,,a_2\n1,2,3,4":        `{"a":1,"a_3":2,"column_3":3,"a_2":4}`,
		",a\n0,1.234":              `{"column_1":0,"a":1.234}`,
		"a,b,\nx,y,z\nx,y,z":       `{"a":"x","b":"y","column_3":"z"} {`,
		"land,2019\nx,1":           `{"land":"x","2019":1}`,
		"a, b\n1, x":               `{"a":1,"b":"x"}`,
		"a,b\n1.234,\"1,234\"":     `{"a":1.234,"b":1234}`,
		"2019,2020\n1,2":           `{"2019":1,"2020":2}`,
		"address1,Q1\n5 Main St,7": `{"address1":"5 Main St","Q1":7}`,
		"city name\nNew York":      `{"city name":"New York"}`,
		"v,n\n3.10,1e5\n4.1,1.2E3": `{"v":3.10,"n":1e5}`,
		"a,b\nTotal,1\nx,\ny,2":    `{"a":"Total","b":1} {"a":"x","b":null} {"a":"y","b":2}`,
		"a,b\n\nx,y\n\nz,w":        `{"a":"x","b":"y"} {"a":"z","b":"w"}`,
		"a,b\n1,2\nx,y,z\n3,4":     `{"a":1,"b":2} bad: line 3 has 3 cells`,
		"a,b\n1,2\n\"x\"y,z":       `{"a":1,"b":2} bad: line 3: a quoted cell`,
		"a,b\n1,\"x\n2,y":          "error: line 2: a quoted cell",
		"a,b\n1,\"x\n2,\"y\"":      "error: line 2: a quoted cell",
		"a;b\nx;1.5\ny;1,5":        `error: column "b": line 3 has "1,5", but line 2`,
		"a\n13/1/2024\n1/13/2024":  `error: column "a": line 3`,
		"":                         "error: the file ends before",
		"a,a,a_3,a,,column_5,column_5\n1,2,3,4,5,6,7": `{"a":1,"a_2":2,"a_3":3,"a_4":4,"column_5_2":5,"column_5":6,"column_5_3":7}`,
	} {
		if got := read(t, text, Options{}, "data"); !strings.HasPrefix(got, want) {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}

func TestTimesOfEvents(t *testing.T) {
	t.Parallel()
	berlin := Options{Zone: "Europe/Berlin"}
	for _, test := range []struct {
		cell string
		with Options
		want string
	}{
		{"2011-10-11 13:45:40+02:00", Options{}, "2011-10-11T11:45:40Z"},
		{"2011-10-11T13:45:40.5-0330", berlin, "2011-10-11T17:15:40.5Z"},
		{"2011-10-11 13:45:40 UTC", berlin, "2011-10-11T13:45:40Z"},
		{"2011-10-11 13:45", Options{}, "--zone"},
		{"10/13/2011 1:45 PM", berlin, "2011-10-13T11:45:00Z"},
		{"2026-03-29 02:30", berlin, "skip or repeat"},
		{"2026-10-25 02:30", berlin, "skip or repeat"},
		{"2026-10-25 03:30", berlin, "2026-10-25T02:30:00Z"},
		{"2018-11-04", Options{Zone: "America/Sao_Paulo"}, "2018-11-04T03:00:00Z"},
		{"2011-10-11", Options{}, "--zone"},
		{"20111011", Options{Zone: "UTC"}, "2011-10-11T00:00:00Z"},
		{"2011-10-11\nx,2011-02-30", berlin, `bad: line 3 has "2011-02-30"`},
		{"2011-10-11\nx,", berlin, "needs a value"},
		{"1318333540", Options{}, "--time-unit"},
		{"1318333540250", Options{TimeUnit: "s"}, "--time-unit"},
		{"1318333540250.5", Options{TimeUnit: "ms"}, "2011-10-11T11:45:40.2505Z"},
	} {
		test.with.TimeColumn = "at"
		if got := read(t, "k,AT\nx,"+test.cell, test.with, "time"); !strings.Contains(got, test.want) {
			t.Errorf("%s gives %s, want %s", test.cell, got, test.want)
		}
	}
}

func TestNoRowIsLostAsAHeader(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"2025-03-14,Corner shop,-3.50\n", "shop;-3,50", "14 Mar 2025\tshop", "42", "x,1\nx,1\n", "shop,$3.50", "Laden;1.234,50 €", "ann,01067",
		"shop,2000", "A-17,ann", "shop,2000\nbar,2001", "A-17,ann\nBC-2,bob", "01067,ann\n10115,bob", "ann,$5\nbob,$6.50", "a@b.c,ann\nd@e.f,bob",
		"9b2f0c1e-aa,ann\n00c1d2e3-0b,bob", "12,ann\n12a,bob\n7,cat", "09:30,ann\n10:00,bob",
	} {
		if got := read(t, text, Options{}, "data"); !strings.Contains(got, "--columns if the file has no header") {
			t.Errorf("%q gives %s", text, got)
		}
	}
	for text, o := range map[string]Options{"day,shop,total\n": {}, "land,2019,2020": {HeaderLine: 1}, ",a,$,%,Q1": {}, "id,1,2": {HeaderLine: 1}} {
		if got := read(t, text, o, "data"); got != "" {
			t.Errorf("the header %q gives %s", text, got)
		}
	}
}

func TestADateAndATimeOfDayAreJoined(t *testing.T) {
	t.Parallel()
	o := Options{DateColumn: "day", TimeColumn: "at", Zone: "Europe/Berlin"}
	for cells, want := range map[string]string{
		"2011-10-11,13:45:40":                     `"2011-10-11T11:45:40Z"`,
		"13.10.2011,1:45 PM":                      `"2011-10-13T11:45:00Z"`,
		"20111011,13:45+01:00":                    `"2011-10-11T12:45:00Z"`,
		"2011-10-11 00:00:00,13:45":               `"2011-10-11T11:45:00Z"`,
		"01/02/2024,13:45":                        "--date-order",
		"01/02/2024,13:45\n13/02/2024,13:45":      `"2024-02-01T12:45:00Z"`,
		"2011-10-11,13:45\n2011-10-11,":           `line 3 has "" in column "at"`,
		"2011-10-11,13:45\n,13:45":                `line 3 has "" in column "day"`,
		"2011-10-11,13:45\n2011-10-11,25:00":      `line 3 has "2011-10-11 25:00" in column "day + at"`,
		"2011-10-11,13:45\n2011-10-11 9:00,13:45": "no valid time",
		"2026-03-29,02:30":                        "skip or repeat",
	} {
		if got := read(t, "day,at\n"+cells, o, "time"); !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %s", cells, got, want)
		}
	}
	if got := read(t, "day,at\n13.10.2011,13:45", o, "data"); got != `{"day":"2011-10-13","at":"13:45"}` {
		t.Errorf("the data is %s", got)
	}
	o.Zone = ""
	if got := read(t, "day,at\n13.10.2011,13:45", o, "time"); !strings.Contains(got, "give --zone") {
		t.Errorf("without a zone: %s", got)
	}
}

func TestAColumnHasTheSubjects(t *testing.T) {
	t.Parallel()
	const text = "k,user\nx,7\ny,\nz,NA\nw,8"
	if got := read(t, text, Options{SubjectColumn: "user"}, "subject"); got != `"7"   "8"` {
		t.Errorf("the subjects are %s", got)
	}
	if got := read(t, text, Options{}, "subject"); strings.TrimSpace(got) != "" {
		t.Errorf("without the option, the subjects are %s", got)
	}
}

func TestALateWordIsADoubt(t *testing.T) {
	t.Parallel()
	text := "n\n" + strings.Repeat("123\n", 100_000) + "?\n"
	if _, err := scan(text, Options{}); err == nil || !strings.Contains(err.Error(), `line 100002 has "?": give --null "?"`) {
		t.Errorf("got %v", err)
	}
	table, err := scan(text, Options{Nulls: []string{"?"}})
	if err != nil || table.Columns()[0].Type != typeNumber || table.Warnings != nil {
		t.Errorf("with --null: got %v, %q, %v", table.Columns(), messages(table), err)
	}
}

// heapProbe is an empty reader that notes the size of the heap.
type heapProbe struct{ sizes *[]int64 }

func (p heapProbe) Read([]byte) (int, error) {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	*p.sizes = append(*p.sizes, int64(stats.HeapAlloc))
	return 0, io.EOF
}

func TestMemoryDoesNotGrowWithTheFile(t *testing.T) {
	slow.Test(t)
	var sizes []int64
	body := strings.Repeat("some words,12.5\n", 300_000)
	table, err := decided(Scan(func() (io.Reader, error) {
		return io.MultiReader(strings.NewReader("a,b\n"), heapProbe{&sizes}, strings.NewReader(body), heapProbe{&sizes}), nil
	}, Options{}))
	if err != nil {
		t.Fatal(err)
	}
	rows, err := table.Rows("")
	for err == nil {
		_, err = rows.Next()
	}
	if len(sizes) != 4 || max(sizes[1], sizes[3])-sizes[0] > 1<<20 {
		t.Errorf("the heap before and after each pass: %v", sizes)
	}
	if _, err := scan("a,b\n\""+body+body, Options{}); !errors.Is(err, errLong) {
		t.Errorf("a quote without an end gives %v", err)
	}
}

func FuzzEachRowIsAnEventOrAnError(f *testing.F) {
	f.Add("Title\na;b;c\n1,5;\"x\n\";13 Feb 2024 1:00 PM+01\n;;\n2")
	f.Add("a;b\n1;2\n-;\n")
	f.Fuzz(func(t *testing.T, text string) { read(t, text, Options{}, "data") })
}

func TestAmountsBecomeNumbers(t *testing.T) {
	t.Parallel()
	for cells, want := range map[string]string{
		"$103.00|$1,200.00|-$5|$-6|($7.50)|$(8)|9.00-|0|NA": "103.00 1200.00 -5 -6 -7.50 -8 -9.00 0 null",
		"1.234,50 €|−3\u00a0€|1 200 €":                      "1234.50 -3 1200",
		"CHF 1'234.50|7 CHF":                                "1234.50 7",
		"5%|12.5 %|0":                                       "5 12.5 0",
		"$5|€5":                                             "numbers would lose the unit",
		"5%|0.5":                                            "numbers would lose the unit",
		"$5|$1.2M":                                          `line 3 has "$1.2M", which is no number`,
		"$5|-($5)":                                          "which is no number",
		"$1,200":                                            "--decimal",
	} {
		got := read(t, "k;v\nx;"+strings.ReplaceAll(cells, "|", "\nx;"), Options{Numbers: []string{"v"}}, "data")
		got = strings.NewReplacer(`{"k":"x","v":`, "", "}", "").Replace(got)
		if got != want && !(strings.HasPrefix(got, "error") && strings.Contains(got, want)) {
			t.Errorf("%s gives %s, want %s", cells, got, want)
		}
	}
}

func messages(t *Table) (all string) {
	for _, found := range t.Warnings {
		all += found.Message
	}
	return all
}
