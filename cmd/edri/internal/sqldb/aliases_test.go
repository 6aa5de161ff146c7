package sqldb

import "testing"

func TestAnAliasThatAColumnHidesIsRefused(t *testing.T) {
	f := setup(t, Config{})
	f.addPrices()
	for _, doubtful := range []string{
		"select data->>'zip' as type, count(*) from events group by type",
		`select distinct count(*), data->>'n' "ID" from events group by stream, id order by 1`,
		"select date(time) time, count(*) from events group by time",
		"with t as (select data->>'zip' source from events group by source) select source from t",
		"select sum(n) n from (select type, data->>'n' n from events) group by type having n > 40",
		"create view v as select data->>'zip' subject from events group by subject",
	} {
		f.wantRefusal(doubtful, "give the alias another name")
	}
	for _, plain := range []string{
		"select data->>'zip' zip, count(*) n from events group by zip having n > 0",
		"select data->>'zip' type from events where type = 't' group by 1 order by type",
		"select data->>'zip' type from events e group by e.type, data->>'zip'",
		"select distinct type, e.id id, e.source, 1 + revision from events e group by type, id, source, revision",
		"select coalesce(subject, 'none') subject from events group by subject",
		"select time(time) time, max(position) position from events group by time(time) having max(position) > 0",
		"select data->>'zip' type from events union select type from events group by type",
		"select subject is null, case when 1 then id end from events group by subject is null, case when 1 then id end",
	} {
		if err := f.run(plain); err != nil || f.warnings != nil {
			t.Errorf("%s\ngot error %v, warnings %q", plain, err, f.warnings)
		}
	}
}
