package sqldb

import (
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestValuesOfDifferentKindsAreNotComparedInSilence(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.add("a", "t", `{"n":7,"price":"19.99","ok":true,"due":"2026-03-01T09:00:00Z","a":{"b":1},"none":null}`)
	const count = "select count(*) from events e where "
	for condition, warning := range map[string]string{
		"data->>'price' > 100":                            "greater than every number",
		"json_extract(e.data, '$.price') in (19.99)":      "greater than every number",
		"strftime('%Y', date(time)) = 2026":               "greater than every number",
		"data->>'n' not in ('7')":                         "less than every text",
		"e.data->'a'->>'b' = '1'":                         "less than every text",
		"data->>'ok' = 'true'":                            "less than every text",
		"data->>'due' < '2026-03-01 12:00'":               "another form",
		"data->'n' > '10'":                                "write ->>",
		"1 order by e.data->'n'":                          "write ->>",
		"(select max(data->'n') from events) is not null": "write ->>",
	} {
		f.wantRefusal(count+condition, warning)
	}
	for _, c := range [][3]string{
		{"data->'n' in (7, 8)", "->", "write ->>"},
		{"data->>'due' > 2026-04-01", "2026", "single quotes"},
		{"cast(time as date) = '2026-03-01'", "date", "no type date"},
		{"'[1]'->>'$[*]' = 1", "'$", "json_each(data->>'items')"},
		{"id || e.data->>'n' = '07'", "e.data", "parentheses"},
	} {
		f.wantMistake(count+c[0], c[1], c[2])
	}
	for _, right := range []string{
		"cast(data->>'price' as numeric) < 100", "1 * data->>'price' < 100", "data->>'n' in (7, 8) and data->>'ok' = true",
		"data->>'due' < '2026-03-02'", "datetime(data->>'due') < '2026-03-01 12:00'", "data->>'n' = '7' or data->>'n' = 7",
		"data->>'due' < datetime('2026-03-01 12:00')",
		"not exists (select 1 from json_each(data->>'none'))",
		"strftime('%s', time) - strftime('%s', data->>'due') = 3600", "strftime('%Y', time) = '2026'",
		"data->'n' = '7' order by data->'a'->>'b' desc", "id || (data->>'n') = '07'", "data->>'none' = 'x' or data->>'n' > -1",
	} {
		f.want(count+right, "1")
	}
}

func TestSumsAndAveragesAddDecimals(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.add("a", "t", `{"prices":[19.99,1.1],"id":9007199254740993,"text":"\"123456789012345678901"}`)
	const prices = " from events, json_each(data, '$.prices')"
	f.want("select avg(value), avg(key), avg(null), decimal_sum(decimal_mul(value, 3))"+prices, "10.545 0.5 <nil> 63.27")
	f.want("select sum(value) from json_each('[999999999.999999, 1e-7, 0.000001, -1e9, -0.3]')", "-0.2999999")
	f.wantRefusal("select avg(stream) from events", `"avg" needs numbers`)
	f.want("select count(*), sum(1.0 / 3)", "1 0.3333333333333333")
}

func TestAReadModelThatCanNeverBeginIsRefused(t *testing.T) {
	f := setup(t, Config{})
	f.wantRefusal("create table t(p); insert into t select position from events where position > (select max(p) from t)", "coalesce")
}
