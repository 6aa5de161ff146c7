package sqldb

import (
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func TestWholeJSONColumnsAreRefusedIfUsedAsPlainValues(t *testing.T) {
	f := setup(t, Config{})
	must(f.client.CreateBucket(t.Context(), "b", client.BucketConfig{}))
	for key, value := range map[string]string{"string": `"paid"`, "bool": "true", "none": "null", "object": `{"a":"x"}`} {
		f.add("s", key, value)
		must(f.client.Bucket("b").Put(t.Context(), key, []byte(value), client.PutOptions{}))
	}
	for _, c := range []struct{ key, trap, remedy string }{
		{"string", "v = 'paid'", "v->>'$' = 'paid'"},
		{"string", "v not in ('paid', 'a', 'b')", `v = '"paid"'`},
		{"string", "v like 'pa%'", "v like '%pa%'"},
		{"bool", "v = true", "v = 'true'"},
		{"bool", "v", "v->>'$'"},
		{"none", "v is null", "(v is null or v = 'null')"},
		{"object", "v = 'x'", "v is not null and v->>'a' = 'x'"},
	} {
		for _, from := range []string{"key k, value v from keys", "type k, data v from events"} {
			start := "select count(*) from (select " + from + ") where k = '" + c.key + "' and "
			f.wantRefusal(start+c.trap, "has JSON text")
			f.want(start+c.remedy, "1")
		}
	}
	must(f.client.Bucket("b").Put(t.Context(), "plain", []byte("on"), client.PutOptions{}))
	f.want("select key from keys where value = 'on'", "plain")
}

func TestConditionsThatNoRunOrKeyCanMeetWarn(t *testing.T) {
	f := setup(t, Config{})
	f.wantWarning("select sum(status = 'paused') from runs", "no run can have")
	f.wantWarning("select 1 from runs where status not in ('failed', 'running', 'cancelled')", "no run can have")
	f.want("select 1 from runs where status not in ('failed', 'running', 'canceled')")
	f.wantWarning("select 1 from runs c join runs p on c.parent = p.id", "ID/NUMBER")
	f.want("select 1 from runs c join runs p on c.parent = p.id || '/' || p.number")
	f.wantWarning("select 1 from keys where bucket = 'defualt'", "no bucket")
	f.wantWarning("select 1 from runs where open is not null", "always null")
	f.wantWarning("select 1 from runs where type = 'order'", "no workflow")
	check(f.client.Define(t.Context(), workflows.Definition{Name: "order", Version: 1}))
	f.want("select 1 from runs where type = 'order'")
}

func TestTextsAsConditionsAndFixedFormatsAreRefused(t *testing.T) {
	f := setup(t, Config{})
	f.add("s", "t", `{"ok":true,"name":"Iron"}`)
	const start = "select count(*) from events where "
	for _, trap := range []string{"data->'ok'", "not data->'ok'", "data->'ok' is true", "data->>'name'"} {
		f.wantRefusal(start+trap, "false as a condition")
	}
	f.want(start+"data->>'ok' and data->>'name' is not null", "1")
	f.wantRefusal("select strftime('YYYY-MM', _time) from events", "unchanged")
}
