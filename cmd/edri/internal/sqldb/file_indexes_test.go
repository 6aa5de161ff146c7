package sqldb

import (
	"testing"

	"github.com/ncruces/go-sqlite3"
)

func TestIndexesFromAnotherRoundFunctionAreRebuilt(t *testing.T) {
	cfg := withFile(t)
	f := setup(t, cfg)
	plain := must(sqlite3.Open(must(createFile(cfg.Path))))
	defer plain.Close()
	check(plain.Exec(`create table a(x); create index ia on a(ROUND(x, 2)); insert into a values (2.675);
		create table b(x, r as (round(x, 2))); create index ib on b(r); insert into b values (2.675);
		create table c(x); create index ic on c(x) where round(x, 2) = 2.68; insert into c values (2.675)`))
	f.want("select x from a where round(x, 2) = 2.68", "2.675")
	f.want("select x from b where r = 2.68", "2.675")
	f.want("select x from c indexed by ic where round(x, 2) = 2.68", "2.675")

	check(plain.Exec("insert into a values (2.675)"))
	f.want("select count(*) from a where round(x, 2) = 2.68", "2")

	check(plain.Exec("create table d(x); create unique index id on d(round(x, 2)); insert into d values (2.675), (2.68)"))
	if err := f.run("select count(*) from d where round(x, 2) = 2.68"); err == nil || f.rows != nil {
		t.Errorf("got %q from an index that cannot be rebuilt", f.rows)
	}
	f.want("drop index id")
	f.want("select count(*) from d where round(x, 2) = 2.68", "2")
}
