package filter

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
)

// searchData searches events without a time, whose stamp is testNow.
func searchData(t *testing.T, w *Where, data ...string) (hits int, warnings string) {
	t.Helper()
	hits, f, at := findIn(t, w, data)
	return hits, strings.Join(w.Warnings(&f, true, at), "\n")
}

func findIn(t *testing.T, w *Where, data []string) (hits int, f Findings, at Examples) {
	t.Helper()
	at = func(p event.Position) ([]byte, string, int64) {
		return event.AppendEvent(nil, &event.Event{ID: "7", Source: "/shop", Type: "t", Data: []byte(data[p-1])}), "s", testNow.UnixNano()
	}
	f = w.NewFindings()
	for i := range data {
		var cache Cache
		encoded, stream, stamp := at(event.Position(i + 1))
		if f.Skips(w, encoded, &cache) {
			continue
		}
		h := headerOf(t, event.Event{Data: []byte(data[i])})
		if w.Matches(h, stream, stamp, &cache) {
			hits++
		}
		f.Note(w, h, event.Position(i+1), &cache)
		f.NoteSpellings(w, h, event.Position(i+1))
	}
	if parsed, _ := w.ParseFindings(f.Append(nil)); parsed != f {
		t.Errorf("parsed %+v, want %+v", parsed, f)
	}
	return hits, f, at
}

func TestARefusalGivesAConditionThatIsRight(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		where, data, corrected string
		hits                   int
	}{
		{`data = 159`, `"159"|"160"|159`, `data in (159, "159")`, 2},
		{`data != 159`, `"159"|"160"`, `not (data in (159, "159"))`, 1},
		{`data in (7, 8)`, `"7"|8`, `(data in (7, "7") or data in (8, "8"))`, 2},
		{`data = 1250`, `"1250.00"|"7.00"`, `(data >= 1250 and data <= 1250)`, 1},
		{`data > "100"`, `"70"|"170"`, `data > 100`, 1},
		{`data = true`, `"true"`, `data = "true"`, 1},
		{`data contains "bug"`, `["bug"]`, `data[*] = "bug"`, 1},
		{`data = "2020-01-05 12:00"`, `"2020-01-05T12:00:00Z"`, `(data >= "2020-01-05 12:00" and data <= "2020-01-05 12:00")`, 1},
		{`data <= "2016-12"`, `"2016-12-05"|"2017-01-01"`, `data < "2017-01-01"`, 1},
		{`data = "2016-10-05"`, `"2016-10-05T10:00Z"`, `(data >= "2016-10-05" and data < "2016-10-06")`, 1},
		{`data >= "2026-03-01"`, `"2026-03-01T00:30:00+01:00"`, `data >= "2026-03-01 00:00+01:00"`, 1},
		{`data = 1980`, `"1980-07-01"|"1981-01-01"`, `(data >= "1980-01-01" and data < "1981-01-01")`, 1},
		{`data >= 1980`, `"1970-01-01"|"1980-01-01"`, `data >= "1980-01-01"`, 1},
		{`data > 1980`, `"1980-07-01"|"1981-01-01"`, `data >= "1981-01-01"`, 1},
		{`data = "a*"`, `"ab"`, `data prefix "a"`, 1},
		{`data.user_id = 7`, `{}|{"userId":7}`, `data.userId`, 1},
		{`data.totl = 7`, `{"total":7}`, `data.total`, 1},
		{`data.timing.ms = 7`, `{"timing.ms":7}`, `data["timing.ms"]`, 1},
		{`data.items.sku = 7`, `{"items":[{"sku":7}]}`, `data.items[*].sku`, 1},
	} {
		data := strings.Split(c.data, "|")
		try := func(where string) (int, error) {
			w := mustParse(t, where)
			hits, f, at := findIn(t, w, data)
			return hits, w.Refusal(&f, true, at)
		}
		asWritten, err := try(c.where)
		if event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), " "+c.corrected) {
			t.Errorf("%s: got %v, want a refusal with %s", c.where, err, c.corrected)
		}
		if hits, err := try("unchecked(" + c.where + ")"); err != nil || hits != asWritten {
			t.Errorf("unchecked %s: got %d hits and %v, want %d", c.where, hits, err, asWritten)
		}
		if !strings.Contains(c.corrected, " ") {
			c.corrected += " = 7"
		}
		if hits, err := try(c.corrected); err != nil || hits != c.hits {
			t.Errorf("%s: got %d hits and %v, want %d", c.corrected, hits, err, c.hits)
		}
	}
}

func TestAnAbsentPathWithoutAnotherSpellingIsNotRefused(t *testing.T) {
	t.Parallel()
	for where, data := range map[string]string{
		`data.coupon = 1`: `{"total":1}`, `data.line2 = 1`: `{"line1":1}`, `data.a[3] = 1`: `{"a":[1]}`, `data.tags[*] = 1`: `{"tags":[]}`,
		`data.user_id = 1 or data.userId = 1`: `{"userId":1}`, `data.item = 1`: `{"items":1}|{"item":2}`,
	} {
		w := mustParse(t, where)
		if _, f, at := findIn(t, w, strings.Split(data, "|")); w.Refusal(&f, true, at) != nil {
			t.Errorf("%s: %v", where, w.Refusal(&f, true, at))
		}
	}
}

func TestConversionsAndWarnings(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		where, data  string
		hits, strict int
		warning      string
	}{
		{`time >= "1d"`, `1`, 1, 0, ``},
		{`not exists time`, `1`, 1, 1, ``},
		{`data > 100`, `"1250.00"|"70.50"|"1E+3"|101|null`, 3, 1, ``},
		{`data <= "100"`, `100|101`, 1, 0, ``},
		{`data > 0.3`, `"0.30000000000000000000000000000001"|"0.300"`, 1, 0, ``},
		{`data > "2020-01-05 12:00"`, `"2020-01-05T08:00:00Z"|"2020-01-05 08:00:00-05"|"2020-01-05T13:00+0200"|"2020-01-06"`, 2, 3, ``},
		{`data > "1d"`, `"2026-03-01T00:00:00.001Z"|"2026-03-01"`, 1, 2, ``},
		{`data >= "2026-03"`, `"2026-03-01"|"2026-02-01"`, 1, 1, ``},
		{`data > "0"`, `"a"|"5"`, 2, 2, ``},
		{`data > 1`, `"n/a"|""|2`, 1, 1, ``},
		{`data = true`, `false|null`, 0, 0, ``},
		{`data != null`, `1|{}`, 2, 2, ``},
		{`data = 7 or data = "7"`, `8|"8"|"7"`, 1, 1, ``},
		{`data > 1 and type = "other"`, `true`, 0, 0, ``},
		{`data != 1 or type = "order.placed"`, `true`, 1, 1, ``},
		{`data.a = 1 or data.b = 1`, `{}|{"a":1,"\u0062":2}`, 1, 1, ``},
		{`data.userid = 7`, `{"userId":7}|{}`, 0, 0, `no event has data.userid (2 events searched)`},
		{`ext.tenant != "a"`, `1`, 1, 1, `no event has ext.tenant`},
		{`data > 1 and data < 9`, `"NaN"|"2,5"|3`, 1, 1, `could not be compared in 1 event, such as "2,5" at position 2`},
		{`data in (7, "8")`, `7|"7"|8|9`, 1, 1, `in 2 events, such as 8`},
		{`data != 7 and data != "7"`, `7|"7"|8`, 1, 1, ``},
		{`data = 501`, `"00501"`, 0, 0, `such as "00501"`},
		{`data[*] > 5`, `["1","x1"]`, 0, 0, `such as "x1"`},
		{`data contains "bug"`, "[\"bug\"]|[\n1]", 0, 0, `2 events, such as [ 1] at position 2; write data[*] = "bug"`},
		{`data > "100"`, `"70"`, 1, 1, `write data > 100`},
		{`data > "2020-01-05"`, `"31/12/2019"|"2021-02-30"`, 2, 2, `as a string in 2 events`},
		{`data > "yesterday"`, `"2020-01-05"`, 0, 0, `only one side is a time`},
		{`data = "2020-01-05 12:00"`, `"2020-01-05T12:00:00Z"`, 0, 0, `the same time`},
		{`data >= "2026-03-01"`, `"2026-03-01T00:30:00+01:00"|"2026-03-01T01:30:00+01:00"`, 1, 2, `on another day in UTC than at its own offset in 1 event, such as "2026-03-01T00:30:00+01:00"`},
		{`data < "2026-03-01 00:00"`, `"2026-02-28 23:30-05"`, 0, 1, `on another day`},
		{`data = "2026-03-01"`, `"2026-03-01T00:30:00+01:00"`, 0, 0, `on another day`},
		{`data >= "2026-03-01 00:00Z"`, `"2026-03-01T00:30:00+01:00"`, 0, 1, ``},
		{`data >= "2026-03-01 00:00+01:00"`, `"2026-03-01T00:30:00+01:00"`, 1, 1, ``},
		{`data >= "2026-03-01"`, `"2026-03-02T00:30:00+01:00"|"2026-02-28T00:30:00+01:00"`, 1, 1, ``},
		{`data > "2026-3-1"`, `"2026-04-01"`, 0, 0, `only one side is a time`},
		{`data > "2026-25-03"`, `"2026-04-01"`, 0, 0, `only one side is a time`},
		{`data > "2026-03-01 10:00 CET"`, `"2026-03-01T01:00Z"`, 1, 1, `only one side is a time`},
		{`data > "" and data >= "2026"`, `"2026-03-01"|""`, 1, 1, ``},
		{`data = "1250"`, `"1250.00"|"01250"|"1250"`, 1, 1, `the same number in another spelling in 1 event, such as "1250.00"`},
		{`data != "7.0"`, `"7"|"8"`, 2, 2, `the same number in another spelling in 1 event`},
		{`data in (7, "8")`, `"7"|8|9|"9"`, 0, 0, `could not be compared in 2 events`},
		{`data != 7 and data != "7"`, `"7"|7|8`, 1, 1, ``},
		{`data <= "2016-10"`, `"2016-09-30"|"2016-10-05"|"2016-11-01"`, 1, 1, `month or year in 1 event`},
		{`data > "2015"`, `"2015-09-30"|"2016-10-05"`, 2, 2, `month or year in 1 event`},
		{`data = "2016-10"`, `"2016-10-05"`, 0, 0, `month or year`},
		{`data = "2016-10-05"`, `"2016-10-05T10:00Z"|"2016-10-06T00:00Z"`, 0, 0, `month or year in 1 event`},
		{`data <= "2016-10-05"`, `"2016-10-05T10:00Z"`, 0, 0, `month or year`},
		{`data <= "2016-10-05" and data < "2016-11"`, `"2016-10-05"|"2016-11-06"`, 1, 1, ``},
		{`data = "2016-11-6"`, `"2016-11-06"`, 0, 0, `another format`},
		{`data = "03/25/2016"`, `"2016-03-25"`, 0, 0, `another format`},
		{`data prefix "2014-09-02 15"`, `"2014-09-02T15:10:00Z"`, 0, 0, `another format`},
		{`data prefix "2014-09-02T15"`, `"2014-09-02T15:10:00Z"|"2015-01-01"`, 1, 1, ``},
		{`data >= "9:00"`, `"10:30"`, 0, 0, `alphabetical`},
		{`data >= "09:00"`, `"10:30"|"08:00:00"`, 1, 1, ``},
		{`data >= "v10.0.0"`, `"v9.1.0"|"v11.0.0"`, 2, 2, `as a string in 1 event`},
		{`data > "03/01/2016"`, `"12/01/2015"`, 1, 1, `alphabetical`},
		{`data = "Jan 1 2000"`, `"2000-01-01"`, 0, 0, `another format`},
		{`data != "1 January 2000"`, `"2000-01-01"`, 1, 1, `another format`},
		{`data = "2000-01-01"`, `"Jan 1 2000"`, 0, 0, `as the events do, as in data = "Jan 1 2000"`},
		{`data = "2000"`, `"Jan 1 2000"|"Jan 1 2001"|"Marathon 2000"`, 0, 0, `another format than the condition's string in 1 event`},
		{`data = "2000/01/01"`, `"2000/01/01 10:00"`, 0, 0, `another format`},
		{`data = "Jan 1 2000"`, `"Jan 1 2000"|"Feb 1 2000"|"n/a"`, 1, 1, ``},
		{`data >= "Jan 01 2005"`, `"Jun 12 1998"|"Dec 31 2046"`, 1, 1, `as a string in 2 events`},
		{`data < "2005"`, `"Tue, 3 Jun 1998 10:00:00 GMT"`, 0, 0, `alphabetical`},
		{`data >= "2001/03/01"`, `"2001/01/01 00:47"|"2001/03/02 00:47"`, 1, 1, ``},
		{`data >= "M"`, `"May 1968"|"Avatar"`, 1, 1, ``},
		{`data = 300`, `300|"12 Angry Men"|"3000 Miles to Graceland"|"Mr. 3000"|"U-571"|"11:14"`, 1, 1, ``},
		{`data = 159`, `"c-159"|"c-160"|"$7.50"`, 0, 0, `could not be compared in 2 events`},
		{`not exists data.a`, `{"a":null}|{}`, 1, 1, ``},
		{`data.a = ""`, `{"a":null}`, 0, 0, ``},
		{`data.a != null`, `{"a":null}|{}`, 1, 1, ``},
		{`exists data.a and data.a != null`, `{"a":null}|{}|{"a":1}`, 1, 1, ``},
		{`not exists data.a or data.a = null`, `{"a":null}|{}|{"a":1}`, 2, 2, ``},
		{`data[*] != "a"`, `["a","b"]|["a","a"]|["b"]`, 1, 1, ``},
		{`not data[*] = "a"`, `["a","b"]`, 0, 0, ``},
		{`data[*] < "a" or data[*] > "a"`, `["a","b"]|["a"]`, 1, 1, ``},
		{`data[*] > 3 and data[*] < 6`, `[1,9]|[4]|[1,2]`, 2, 2, ``},
		{`data[*].a = 1 and exists id and data[*].b = 1`, `[{"a":1,"b":2},{"a":2,"b":1}]`, 1, 1, ``},
		{`data[*] = 1 and data[*] = 9`, `[1,9]`, 1, 1, ``},
		{`type = "order.*"`, `1`, 0, 0, `not a wildcard`},
	} {
		w, data := mustParse(t, c.where), strings.Split(c.data, "|")
		hits, warnings := searchData(t, w, data...)
		if hits != c.hits || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" || strings.Contains(warnings, "\n") {
			t.Errorf("%s: got %d hits and %q, want %d and %q", c.where, hits, warnings, c.hits, c.warning)
		}
		hits, warnings = searchData(t, w.Strict(), data...)
		if hits != c.strict || hits != c.hits && (!w.Converts() || !strings.Contains(warnings, "keeps its meaning")) {
			t.Errorf("strict %s: got %d hits and %q, want %d", c.where, hits, warnings, c.strict)
		}
	}
}

func TestAnAgeInAStoredFilterCountsFromTheStamp(t *testing.T) {
	t.Parallel()
	w, err := ParseWhere(`data > "1d"`, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	if hits, warnings := searchData(t, w, `"2026-03-01 00:01"`, `"2026-02-28"`); hits != 1 || warnings != "" {
		t.Errorf("got %d hits and %q, want one hit", hits, warnings)
	}
}

func TestSkippedEventsHideNoPathAndNoNearMatch(t *testing.T) {
	t.Parallel()
	data := append(slices.Repeat([]string{`{}`}, 2*thoroughEvents), `{"a":"x"}`, `{"a":70.5}`)
	for where, want := range map[string]string{
		`data.a = "tea"`:   "",
		`data.b = "tea"`:   "where: no event has data.b (514 events searched)",
		`data.a = "70.50"`: "where: data.a could not be compared in at least 1 event, such as 70.5 at position 514",
	} {
		_, warnings := searchData(t, mustParse(t, where), data...)
		if got, _, _ := strings.Cut(warnings, ";"); got != want {
			t.Errorf("%s: got %q, want %q", where, got, want)
		}
	}
}

func TestALongArrayMatchesIfAnElementDoes(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	values := strings.Fields(`1 5 20 "3" "10" "9" "-4" "100" "a" "" "2020-01-05T23:00-05:00" "2020-01-06" "2020-01-06T01:00+09:00"`)
	for range 500 {
		var list []string
		for range few + 1 {
			list = append(list, values[random.IntN(len(values))])
		}
		test := []string{"<", "<=", ">", ">="}[random.IntN(4)] + values[random.IntN(len(values))]
		got, _ := searchData(t, mustParse(t, "data[*]"+test), "["+strings.Join(list, ",")+"]")
		if want, _ := searchData(t, mustParse(t, "data"+test), list...); got != min(want, 1) {
			t.Fatalf("%v %s: got %d hits, and %d elements match", list, test, got, want)
		}
	}
}

func TestDamagedNumbersAndTimesAreReadAsTheLibraryReadsThem(t *testing.T) {
	t.Parallel()
	for _, whole := range []string{"-10.50e+3", "2024-02-29T13:45:40.125-02:30"} {
		for i := range whole {
			for _, c := range "019.+-eZx" {
				for _, text := range []string{whole[:i], whole[i:], fmt.Sprintf("%s%c%s", whole[:i], c, whole[i+1:])} {
					if isDecimal([]byte(text)) != decimal.MatchString(text) {
						t.Errorf("isDecimal(%q) is wrong", text)
					}
					got, ok := readTime([]byte(text))
					want, err := event.ParseTime(text)
					if err == nil && (!ok || !got.Equal(want)) || err != nil && ok && len(text) == len(whole) && i != len(whole)-3 {
						t.Errorf("%q: got %v, %t; want %v, %v", text, got, ok, want, err)
					}
				}
			}
		}
	}
}

func FuzzFindings(f *testing.F) {
	for _, seed := range []string{"", "\x01\x04\x00\x00", "\x01\x01\x00\x00\x02\x01\x01\x01", "\x01\x01\x00\x00\x00\x09\x01\x01"} {
		f.Add([]byte(seed))
	}
	w, h := mustParse(f, `data.total = "a" and id = "7"`), headerOf(f, event.Event{Data: []byte(order)})
	f.Fuzz(func(_ *testing.T, b []byte) {
		findings, _ := w.ParseFindings(b)
		findings.Note(w, h, 1, new(Cache))
		w.Warnings(&findings, true, func(event.Position) ([]byte, string, int64) { return nil, "", 0 })
	})
}

func TestANodeOfTheReleaseAcceptsTheFindingOfAnotherDay(t *testing.T) {
	t.Parallel()
	w := mustParse(t, `data > "2026-03-01"`)
	f := Findings{events: 3, counts: [maxCounts]doubtCount{{0, withinPeriod, 1, 1}, {0, otherDay, 2, 3}}}
	encoded := f.Append(nil)
	if got, ok := w.ParseFindings(encoded); !ok || got != f {
		t.Errorf("got %+v, want %+v", got, f)
	}
	if got := doubt(encoded[len(encoded)-3]); got > noWildcard {
		t.Errorf("got the doubt %d, which a node of 0.6 refuses", got)
	}
}

func TestADateThatMissesTheRestOfItsDayIsADoubt(t *testing.T) {
	t.Parallel()
	h := headerOf(t, event.Event{Time: time.Date(2014, 9, 2, 15, 0, 0, 0, time.UTC)})
	for where, want := range map[string]int{
		`time = "2014-09-02"`: 1, `time <= "2014-09-02"`: 1, `time <= "2014-09-02 00:00"`: 0, `time = "2014-09-01"`: 0,
	} {
		var cache Cache
		if matches := mustParse(t, where).Matches(h, "s", 0, &cache); matches || len(cache.doubts) != want {
			t.Errorf("%s: got %t and %d doubts, want false and %d", where, matches, len(cache.doubts), want)
		}
	}
}
