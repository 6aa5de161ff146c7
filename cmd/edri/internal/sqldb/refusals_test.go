package sqldb

import (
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
		{"avg(X)", "data->>'n'", "nullif(data->>'n', 'n/a')", "4"},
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
