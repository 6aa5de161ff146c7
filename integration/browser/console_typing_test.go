package browser

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// search fills a form of the page, sends it, and waits for the next page.
func (o operator) search(form string, pairs ...string) {
	o.t.Helper()
	o.tab.fill(form, pairs...)
	o.tab.ask(`(` + find("main h1") + `.dataset.old = "", ` + find(form) + `.requestSubmit())`)
	o.tab.await(find("main h1:not([data-old])") + " && !" + find("[data-loading]"))
}

// fact returns the text that follows a name in the first list of facts within an element.
func (o operator) fact(within, name string) string {
	o.t.Helper()
	return o.tab.ask(`[...document.querySelectorAll(` + quoted(within+" dt") + `)].find(e => e.textContent === ` + quoted(name) + `)?.nextSibling.innerText`)
}

func (o operator) createFirstKey() {
	o.tab.visit("keys")
	o.tab.awaitText("main", "No keys yet")
	o.says(o.tab.act("key.put", "key", " greeting ", "value", " hello ", "content-type", "text/plain", "ttl", "2 d"), "greeting is at revision")
	if e, err := o.client.Bucket("default").Get(o.ctx, "greeting", client.KeyReadOptions{}); string(e.Value) != " hello " || e.Expires.IsZero() {
		o.t.Errorf("got %+v (%v), want the value with its spaces, and an expiry", e, err)
	}
}

func (o operator) typeBack() {
	for range 2 { // positions have a comma from 1,000 on
		o.appendMany("filler", 500, "filler")
	}
	put := func(value string) {
		_, err := o.client.Bucket("default").Put(o.ctx, "price", []byte(value), client.PutOptions{})
		must(o.t, err)
	}
	put("1")
	put("2")
	o.tab.visit("key?bucket=default&key=price")
	changed, revision, heading := o.fact(".split", "Changed"), o.fact(".split", "Revision"), o.tab.ask(find("h1")+".innerText")
	o.says(revision, ",")
	put("3")
	o.search("#past form", "at", " "+changed+" ")
	if got := o.fact("#past", "Revision"); got != revision {
		o.t.Errorf("at %s the key has the revision %s, want %s", changed, got, revision)
	}

	const rows = `[...document.querySelectorAll(".events td:first-child")].map(e => e.innerText).join(" ")`
	o.tab.visit("events")
	o.search("main form", "stream", " kv/default ", "since", changed, "until", changed)
	o.tab.await(rows + " === " + quoted(revision))
	o.search("main form", "since", "5 min ago", "until", "now", "where", `time = "`+changed+`"`)
	o.tab.await(rows + " === " + quoted(revision))

	o.search("form:has(#find)", "q", heading)
	o.says(o.tab.ask("location.search"), "key=price")

	_, err := o.client.CreateSubscription(o.ctx, event.Subscription{Name: "audit", Stream: "none"}, managers.Start{Now: true})
	must(o.t, err)
	o.tab.visit("subscription?name=audit")
	position, _ := strconv.Atoi(strings.ReplaceAll(revision, ",", ""))
	for _, place := range []string{revision, changed} {
		o.says(o.tab.act("subscription.seek", "to", place, "retype", " audit "), fmt.Sprint("after position ", position-1))
	}

	action := client.ScheduleAction{Stream: "reports", Event: event.Event{Type: "report.due"}}
	_, err = o.client.CreateSchedule(o.ctx, "report", client.ScheduleSpec{Cron: "0 7 29 2 *", Zone: "Asia/Kolkata", Action: action})
	must(o.t, err)
	o.tab.visit("schedule?name=report")
	var times []time.Time
	for _, cell := range []string{"#next td", "#next td + td"} {
		at, err := event.ParseTime(o.tab.ask(find(cell) + ".innerText"))
		must(o.t, err)
		times = append(times, at.UTC())
	}
	if !times[0].Equal(times[1]) || times[0].Format(time.TimeOnly) != "01:30:00" {
		o.t.Errorf("the next time is shown as %v, want 01:30 UTC in both zones", times)
	}
}

func (o operator) findEvents() {
	_, err := o.client.Append(o.ctx, "parcels", event.ExpectAny, event.Event{
		Source: "/shop", Type: "parcel.sent", Subject: "customer-77", Extensions: map[string]event.Value{event.AttrCorrelation: event.String("trip-5")},
	})
	must(o.t, err)
	for filter, text := range map[string]string{"type": "parcel.sent", "subject": "customer-77", "correlation": "trip-5"} {
		o.tab.visit("keys")
		o.search("form:has(#find)", "q", text)
		o.says(o.tab.ask("location.search"), filter+"="+text)
		o.tab.awaitText(".events", "parcels")
	}
}

func (o operator) readDialogs() {
	shows := func(button, text string) {
		o.t.Helper()
		o.tab.click(button)
		o.tab.awaitText("#dialog[open]", text)
		o.tab.click("#dialog [data-close]")
	}
	must(o.t, o.client.SetQueue(o.ctx, "bank", workflows.Limits{AtOnce: 50}))
	must(o.t, o.client.SetQueueKey(o.ctx, "bank", "north", workflows.KeyLimits{Weight: 3}))
	o.tab.visit("queue?name=bank")
	shows("[data-action='queue.set']", "50 at once")
	shows("[data-action='queue.key']", "north has its own: weight 3")

	o.book("owing")
	o.tab.visit("run?id=owing")
	shows("[data-action='runs.terminate']", "a compensation is owed")
	o.tab.visit("runs?filter=owing")
	o.says(o.tab.act("runs.matching", "verb", "terminate"), "a compensation is owed")
	o.tab.click("#dialog [data-close]")
}

func (o operator) readErrors() {
	o.tab.visit("subscription?name=absent")
	if got := o.tab.ask(find("main .state p") + ".innerText"); got != `Subscription "absent" does not exist.` {
		o.t.Errorf("got %q, want a sentence without a code", got)
	}
}
