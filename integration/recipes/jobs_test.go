package recipes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/outside"
)

// holdCommits makes each commit that has changed a table wait until the table hold is empty.
const holdCommits = `
create table hold as select 1;
create function wait() returns trigger language plpgsql as
  'begin while exists (select from hold) loop perform pg_sleep(0.05); end loop; return null; end';
create constraint trigger wait after insert or update on %s initially deferred for each row execute function wait()`

// database starts PostgreSQL for a recipe, and returns a function that runs statements.
func database(t *testing.T, r *Recipe) func(string) string {
	url := outside.Postgres(t)
	r.Export("DATABASE_URL=" + url)
	return func(statements string) string { return outside.Psql(t, url, statements) }
}

// crashInCommit runs a command, and kills the worker while it commits a change of a table. That commit succeeds
// only when the next attempt has begun.
func crashInCommit(r *Recipe, sql func(string) string, table, command string) {
	waits := func(event string) func() bool {
		return func() bool { return sql("select 1 from pg_stat_activity where wait_event = '"+event+"'") != "" }
	}
	sql(fmt.Sprintf(holdCommits, table))
	r.Run(command)
	r.Await("the first attempt commits", waits("PgSleep"))
	r.Crash("worker")
	r.Await("the second attempt waits for the first", waits("transactionid"))
	sql("delete from hold")
}

func depositsOnce(t *testing.T, r *Recipe) {
	sql := database(t, r)
	r.TypeAll()
	crashInCommit(r, sql, "accounts", `edri workflow start deposit --id second --input '{"account": "ann", "amount": 70}'`)
	equal(t, "result", r.Run("edri workflow wait second"), "140")
	equal(t, "accounts", sql("table accounts"), "ann,140")
}

func billsEachOrder(t *testing.T, r *Recipe) {
	sql := database(t, r)
	r.TypeUntil("startmissing")
	crashInCommit(r, sql, "shop_invoice", "curl -fs -d total=5 "+r.Web+"/north/orders")
	r.Run("edri workflow wait bill-2")

	// The worker loses its connections, as in a restart of the database, and an order has no job.
	sql("select pg_terminate_backend(pid, 60000) from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()")
	sql("insert into shop_order (tenant, total, billed) values ('west', 9, false)")
	r.TypeAll()
	r.Run("edri workflow wait bill-3")
	equal(t, "invoices", sql("select o.id, i.tenant, billed from shop_order o left join shop_invoice i on order_id = o.id order by 1"),
		"1,acme,t\n2,north,t\n3,west,t")
}

func finishesSignups(t *testing.T, r *Recipe) {
	r.TypeAll()
	submit := `curl -fs --retry 60 --retry-delay 1 --retry-connrefused -X PUT --json '{"email": "bob@example.com"}' ` + r.Web + "/signups/2"
	status := "curl -fs " + r.Web + "/signups/2"
	r.Service.Hold(func(path, _ string) bool { return path == "/mails" })
	r.Run(submit)
	r.Run(submit)
	r.Await("the mail is being sent", func() bool { return r.Service.Held() > 0 })
	equal(t, "status", r.Run(status), `"running"`)
	r.Crash("--port")
	r.Run("edri workflow wait signup-2")
	r.Run(submit)
	equal(t, "status", r.Run(status), `"completed"`)
	for _, path := range []string{"/accounts", "/mails"} {
		equal(t, path, r.Service.Applied(path), []string{`"ann@example.com"`, `"bob@example.com"`})
	}
}

// Unlike next dev, next build minifies the workflow code.
func TestNextRecipeWorksInAProductionBuild(t *testing.T) {
	needsSoak(t)
	must(t, build())
	r := Open(t, programs, "nextjs")
	r.Run("npx next build")
	r.commands[0].line = strings.Replace(r.commands[0].line, "next dev", "next start", 1)
	finishesSignups(t, r)
}
