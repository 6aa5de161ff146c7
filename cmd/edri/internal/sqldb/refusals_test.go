package sqldb

import (
	"fmt"
	"strings"
	"testing"
)

func TestARefusalGivesAnExpressionThatIsRight(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"total":"9.50","paid":"$40.25","euros":"1.200,50 €","n":"n/a","timing":{"ms":120},"userId":1,"items":[{"sku":3}]}`)
	f.add("a", "t", `{"total":"1200.00","paid":"$1,200.00","euros":"3,25 €","n":4,"timing":{"ms":900},"userId":2}`)
	for _, c := range []struct{ question, wrong, corrected, answer string }{
		{"sum(X > 300)", "e.data->>'total'", "cast(e.data->>'total' as numeric)", "1"},
		{"max(X)", "data->>'total'", "cast(data->>'total' as numeric)", "1200"},
		{"sum(X)", "data->>'paid'", "cast(replace(replace(data->>'paid', '$', ''), ',', '') as numeric)", "1240.25"},
		{"sum(X)", "data->>'euros'", "cast(replace(replace(replace(data->>'euros', ' €', ''), '.', ''), ',', '.') as numeric)", "1203.75"},
		{"avg(X)", "data->>'n'", "cast(nullif(data->>'n', 'n/a') as numeric)", "4"},
		{"max(data->>X)", "'timing.ms'", "'$.timing.ms'", "900"},
		{"max(data->>X)", "'user_id'", "'$.userId'", "2"},
		{"max(data->>X)", "'$.timign.ms'", "'$.timing.ms'", "900"},
		{"max(data->>X)", "'$.items.sku'", "'$.items[0].sku'", "3"},
	} {
		script := "select " + c.question + " from events e"
		f.wantRefusal(strings.Replace(script, "X", c.wrong, 1), "write "+c.corrected+";")
		f.want(strings.Replace(script, "X", c.corrected, 1), c.answer)
	}
	f.wantRefusal(`select count(*) from events('data.total = 9.5')`, "write (data.total >= 9.5 and data.total <= 9.5)")
	f.wantRefusal(`select count(*) from events('data.userid = 1')`, "write data.userId")
	f.wantRefusal(`select id from events('data.total != 9.5') limit 1`, "write not (data.total >= 9.5")
	f.want(`select count(*) from events('unchecked(data.total = 9.5)')`, "0")
	f.wantWarning("select count(data->>'$.items[5].sku') from events", "no row had")
	f.wantWarning("select sum(coalesce(data->>'user_id', data->>'userId')) from events", "no row had")
}

func TestAValueThatTheStatementLeavesOutIsNoMisreading(t *testing.T) {
	f := setup(t, Config{})
	f.add("order/7", "t", `{"n":""}`)
	f.add("user/ann", "t", `{"n":9}`)
	f.want("select cast(substr(stream, 7) as integer) from events where stream like 'order/%'", "7")
	f.want("select count(*) from events where data->>'n' != '' and data->>'n' > 5", "1")
	f.want("select count(*) from events where typeof(data->>'n') = 'integer' and data->>'n' > 5", "1")
}

func TestAnEarlierConditionLeavesAMisreadValueOut(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "cars", `{"year":"2010-01-01"}`)
	f.add("a", "floods", `{"year":2010}`)
	f.wantRefusal("select id from events where data->>'year' = 2010 and type like 'flo%'", "write that condition first")
	f.want("select id from events where type like 'flo%' and data->>'year' = 2010", "1")
}

func TestTheArithmeticOfSQLiteIsNoMistake(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"n":7,"price":19.99}`)
	f.want("select sum(data->>'n') / count(*) / 2, data->>'price' % 2, cast(data->>'price' * 100 as integer) from events", "3 1 1998")
}

func TestARefusedStatementLeavesNoTable(t *testing.T) {
	f := setup(t, withFile(t))
	f.add("a", "t", `{"total":"9.50"}`)
	f.wantMistake("create table large as select id from events where data->>'total' > 300", "'total'", "--unchecked")
	f.want("select count(*) from sqlite_schema", "0")
}

func TestASearchDoesNotDependOnEscapes(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"page": "/M&S/Köln 😀\"\n","tags":["ö"]}`)
	f.add("a", "t", `{"p\u0061ge": "\/M\u0026S\/K\u00F6ln \ud83d\ude00\u0022\u000a","tags":["\u00f6"]}`)
	f.add("a", "t", `{"page": "\\/M\\u0026S"}`)
	f.want(`select sum(data like '%"page": "/M&S/Köln 😀%'), sum(data->>'tags' = '["ö"]'), count(distinct data) from events`, "2 2 2")
	f.want(`select data->>'page' from events where position = 3`, `\/M\u0026S`)
	f.want(`select count(*) from events('data.page contains "M&S/Köln"')`, "2")
}

func TestAnErrorAboutOneEventNamesIt(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"n":1,"wei":1,"paid":1}`)
	f.add("b", "t", `{"n":1,"wei":123456789012345678901,"paid":"\u00243"}`)
	f.add("c", "deep", `{"parts":`+strings.Repeat("[", 1500)+strings.Repeat("]", 1500)+"}")
	f.add("a", "t", `{"n":1,"wei":1,"paid":1}`)
	for _, rest := range []string{"", " group by id"} {
		f.wantMistake("select sum(data->>'wei') from events where type = 't'"+rest, "", "event at position 2 of stream b")
		f.wantMistake("select sum(data->>'paid') from events where type = 't'"+rest, "", "event at position 2 of stream b")
		f.wantMistake("select sum(data->>'n') from events"+rest, "", "event at position 3 of stream c: SQLite cannot read JSON that is more than 1000")
	}
	f.wantMistake("select count(*) from events, json_tree(data)", "", "event at position 3")
	f.want("select sum(data->>'n') from events where json_valid(data)", "3")
}

func TestARefusalSuggestsOnlyWhatFitsAllValues(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"year":"1970-01-01","at":"2001/01/01 00:47","day":"2001/03/01","paid":"$1,200","n":"n/a","size":"5k","price":"1,200"}`)
	f.add("a", "t", `{"year":"1982-01-01","at":"2001/03/02 10:00","day":"2001/03/02","paid":"-","n":"","size":"7M","price":"3,400"}`)
	f.add("a", "t", `{"year":"1982-07-01","paid":"$3.50","n":4,"size":1,"due":"2015-01-01T10:00:00Z"}`)
	for _, c := range []struct{ question, wrong, corrected, answer string }{
		{"sum(X >= 1980)", "data->>'year'", "cast(substr(data->>'year', 1, 4) as integer)", "2"},
		{"sum(X = '1982')", "data->>'year'", "substr(data->>'year', 1, 4)", "2"},
		{"sum(X != '1982-07')", "data->>'year'", "substr(data->>'year', 1, 7)", "2"},
		{"sum(X = '2015-01-01')", "data->>'due'", "substr(data->>'due', 1, 10)", "1"},
		{"sum(X >= '2001-03-01')", "data->>'at'", "datetime(replace(data->>'at', '/', '-'))", "1"},
		{"sum(X <= '2001-03-01')", "data->>'day'", "datetime(replace(data->>'day', '/', '-'))", "1"},
		{"sum(X)", "data->>'paid'", "cast(replace(replace(nullif(data->>'paid', '-'), '$', ''), ',', '') as numeric)", "1203.5"},
		{"avg(X)", "data->>'n'", "cast(nullif(nullif(data->>'n', 'n/a'), '') as numeric)", "4"},
	} {
		script := "select " + c.question + " from events"
		f.wantRefusal(strings.Replace(script, "X", c.wrong, 1), "write "+c.corrected+";")
		f.want(strings.Replace(script, "X", c.corrected, 1), c.answer)
	}
	for _, question := range []string{"data->>'year' > 80", "data->>'due' > '2015/03/01'", "sum(data->>'size')", "sum(data->>'price')", "sum(data->>'at')"} {
		f.wantRefusal("select "+question+" from events", "and compare only values of one type; if you mean")
	}
}

func TestDatesInOtherFormsAreNotMisread(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"iso":"2000-01-01","named":"Jun 12 1998","local":"03/25/2016","slashed":"2001/01/01 00:47"}`)
	f.add("a", "t", `{"iso":"2000-02-01","named":"Dec 31 2046","local":"12/01/2015","slashed":"2001/03/01 10:00"}`)
	const count = "select count(*) from events where "
	for _, trap := range []string{"'iso' = 'Jan 1 2000'", "'named' = '1998-06-12'", "'named' in ('1998', '1999')", "'slashed' = '2001/03/01'"} {
		f.wantRefusal(count+"data->>"+trap, "never equal")
	}
	for _, trap := range []string{
		"select max(data->>'named') from events", "select min(data->>'local') from events", "select id from events order by data->>'named'",
		count + "data->>'named' >= 'Jan 01 2005'", count + "data->>'named' < '2005'",
	} {
		f.wantRefusal(trap, "ordered alphabetically")
	}
	for _, right := range []string{"'named' = 'Jun 12 1998'", "'iso' = '2000-01-01'", "'slashed' >= '2001/03/01'", "'named' like '%1998'"} {
		f.want(count+"data->>"+right, "1")
	}
	f.want("select count(*) from events group by data->>'named' order by 1", "1", "1")
}

func TestAmountsAreNotOrderedAsText(t *testing.T) {
	f := setup(t, Config{})
	for n := range 2 * maxWords {
		f.add("a", "t", fmt.Sprintf(`{"euros":"€9.%02d"}`, n))
	}
	f.add("a", "t", `{"euros":"€10.00","dollars":"$9.50","grouped":"993,000","mixed":"950.00","even":"$12.50","version":"1.9.2"}`)
	f.add("a", "t", `{"dollars":"$120.00","grouped":"898,508,000","mixed":"1,200.00","even":"$40.00","version":"1.10.2"}`)
	for _, field := range []string{"euros", "dollars", "grouped", "mixed"} {
		f.wantRefusal("select max(data->>'"+field+"') from events", "compared as text")
		f.wantRefusal("select id from events order by data->>'"+field+"'", "compared as text")
	}
	f.wantRefusal("select id from events where data->>'even' > '$9'", "compared as text")
	f.want("select max(data->>'even') from events", "$40.00")
	f.want("select max(data->>'version') from events", "1.9.2")
	f.want("select count(distinct data->>'dollars') from events", "2")
}

func TestANumberAmongNamesIsNoMistake(t *testing.T) {
	f := setup(t, Config{})
	for _, title := range []string{`1776`, `300`, `"Avatar"`, `"12 Angry Men"`} {
		f.add("a", "t", `{"title":`+title+`}`)
	}
	const count = "select count(*) from events where data->>'title' "
	f.want(count+"= 'Avatar'", "1")
	f.want(count+"!= 'Up'", "4")
	f.wantRefusal(count+"= '300'", "write 300 without quotes")
	f.want(count+"= 300", "1")
	for _, title := range strings.Fields("Alien Big Cars Dune Elf Fargo Gravity Heat Airplane Babe Casino Drive Eraser Face") {
		f.add("a", "t", `{"title":"`+title+`"}`)
	}
	f.want("select max(data->>'title') from events", "Heat")
	f.want(count+">= 'G'", "2")
	f.wantRefusal(count+"> 1000", "greater than every number")
}

func TestAnErrorNamesNoEventThatHasTheValueElsewhere(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"date":"1970-01-01","wei":"123456789012345678901"}`)
	f.add("b", "t", `{"year": "1970-01-01", "car": {"built": "1970-01-01"}, "sum": 123456789012345678901}`)
	for _, question := range []string{"data->>'year' = 2010", "data->'car'->>'built' = 2010", "data->>'sum'"} {
		f.wantMistake("select "+question+" from events", "", "event at position 2 of stream b")
	}
}
