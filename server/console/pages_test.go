package console_test

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/workflows"
)

// attribute returns the value that follows a pattern's text in a reply.
func (h *harness) attribute(r reply, pattern string) string {
	h.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(r.Body)
	if found == nil {
		h.t.Fatalf("the page lacks %s:\n%.3000s", pattern, r.Body)
	}
	return html.UnescapeString(found[1])
}

func TestEachFilterSelectsItsEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("other", "noise", "{}")
	_, err := h.connect(h.token("writer")).Append(t.Context(), "order/1", event.ExpectAny, event.Event{
		Source: "/shop", Type: "order.placed", Subject: "a b&c", Extensions: map[string]event.Value{event.AttrCorrelation: event.String("o-1")},
	})
	h.must(err)
	for query, flag := range map[string]string{
		"type=order.placed": "--type order.placed", "type=order.*": "--type-prefix order.", "stream=order/1": "--stream order/1",
		"stream=order/*": "--stream-prefix order/", "subject=a+b%26c": "--subject 'a b&c'", "source=/shop": "--source /shop",
		"correlation=o-1": "--correlation o-1", "actor=token/writer": "--actor token/writer", "source=/shop&since=1h": "--source /shop --since 1h",
	} {
		page := h.get("events?" + query)
		if h.expect(page, http.StatusOK, "order.placed"); strings.Contains(page.Body, "noise") {
			t.Errorf("%s shows another event", query)
		}
		if got := h.attribute(page, `data-copy="(edri [^"]*)"`); got != "edri events query "+flag {
			t.Errorf("%s: got the command %s", query, got)
		}
		file := h.get(strings.TrimPrefix(h.attribute(page, `download href="([^"]*)"`), "/console/"))
		if _, err := event.DecodeExportedJSON([]byte(file.Body)); err != nil || !strings.HasPrefix(file.Header.Get("Content-Disposition"), "attachment") {
			t.Errorf("%s: got the download %v %q: %v", query, file.Header, file.Body, err)
		}
	}
	h.expect(h.get("events?until=1h"), http.StatusOK, "No event matches")
	h.expect(h.get("events?until=9999-01-01T00:00&since=0001-01-01"), http.StatusOK, "order.placed")
	h.expect(h.get("events?since=soon"), http.StatusOK, "not valid", "Correct it")
	h.expect(h.get("download/events?since=soon"), http.StatusBadRequest)
}

func TestCopiedCurlCommandsWork(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("needs curl: apt-get install curl")
	}
	h, other := open(t), open(t)
	data := "{\"text\":\n\"it's $HOME `id` \\\\ \u202e!\"}"
	position := h.append("a $b/`c`", "said", data)
	run := func(path string) string {
		cmd := exec.Command("bash", "-c", h.attribute(h.get(path), `data-copy="(curl [^"]*)"`))
		cmd.Env = append(cmd.Environ(), "EDRI_URL="+other.node, "no_proxy=*")
		out, err := cmd.CombinedOutput()
		h.must(err)
		return string(out)
	}
	run("event?position=" + position.String())
	got, err := event.DecodeExportedJSON([]byte(run("events?stream=" + url.QueryEscape("a $b/*"))))
	if want := strings.ReplaceAll(data, "\n", ""); err != nil || got.Stream != "a $b/`c`" || strings.NewReplacer("\n", "", `: "`, `:"`).Replace(string(got.Data)) != want {
		t.Errorf("got %q in %q, %v; want %q", got.Data, got.Stream, err, want)
	}
}

func TestListsGoOnByCursor(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	var appends []client.Op
	for i := range 120 {
		appends = append(appends, client.AppendOp(fmt.Sprintf("s/%03d", i), event.ExpectAny, event.Event{ID: fmt.Sprint(i), Source: "/test", Type: "made"}))
	}
	_, err := h.client.Commit(t.Context(), appends...)
	h.must(err)
	for _, path := range []string{"events?type=made", "streams?prefix=s/"} {
		seen := map[string]int{}
		for page := range 3 {
			r := h.get(path)
			for _, name := range regexp.MustCompile(`>s/\d+<`).FindAllString(r.Body, -1) {
				seen[name]++
			}
			h.append("t", "later", "{}")
			if page < 2 {
				path = strings.TrimPrefix(h.attribute(r, `rel="next" href="([^"]*)"`), "/console/")
			} else if strings.Contains(r.Body, "Next page") {
				t.Errorf("%s has a next page", path)
			}
		}
		for name, n := range seen {
			if n != 1 || len(seen) != 120 {
				t.Fatalf("%s: %s is listed %d times, among %d names", path, name, n, len(seen))
			}
		}
	}
	h.await("streams", "s/ 120")
}

func TestAStreamsLinkWorksWithAnyName(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	for i, name := range []string{"#football", `a\b`, "a/../b//c", "me@x.example", "50%2F+ &x=1?", " padded "} {
		position := h.append(name, fmt.Sprint("type", i), "{}")
		link := h.attribute(h.get("event?position="+position.String()), `href="/console/(events\?stream=[^"]*)"`)
		h.expect(h.get(link), http.StatusOK, fmt.Sprint("type", i))
	}
	h.expect(h.do("events.append", "stream", "n", "type", "n", "data", "[3544790567247868102,0.2345678901234568]"), http.StatusOK)
	h.expect(h.get("event?position=7"), http.StatusOK, "3544790567247868102 0.2345678901234568")
}

func TestPurgeNeedsTheNameAndDeletedEventsSaySo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	first := h.append("order/1", "placed", "{}")
	h.append("order/1", "paid", "{}")
	h.expect(h.get("do/streams.purge?stream=order/1"), http.StatusOK, "Type order/1 to confirm", "edri streams purge order/1 --before 3")
	h.expect(h.get("do/streams.purge?stream=order/1&before=3&retype=order/1&once=1"), http.StatusOK, "to confirm")
	h.expect(h.do("streams.purge", "stream", "order/1", "before", "3"), http.StatusBadRequest, "Type order/1 to confirm.")
	h.expect(h.do("streams.purge", "stream", "order/1", "before", "x", "retype", "order/1"), http.StatusBadRequest)
	h.expect(h.get("streams"), http.StatusOK, "order/1 2 2")

	h.expect(h.do("streams.purge", "stream", "order/1", "before", "2", "retype", "order/1"), http.StatusOK, "Purged")
	h.expect(h.get("streams"), http.StatusOK, "order/1 1 2")
	h.expect(h.get("events?stream=order/1"), http.StatusOK, "paid")
	h.expect(h.get("event?position="+first.String()), http.StatusGone, "These events were deleted")

	last, one := h.append("order/2", "placed", "{}"), uint64(1)
	_, err := h.client.SetRetention(t.Context(), client.RetentionChange{Events: &one})
	h.must(err)
	h.append("order/3", "placed", "{}")
	h.await("event?position="+last.String(), "These events were deleted")
	for _, path := range []string{"", "events", "streams"} {
		if r := h.get(path); r.Status != http.StatusOK || strings.Contains(r.Body, "problem") {
			t.Errorf("after retention, %q has status %d: %s", path, r.Status, r.Text())
		}
	}
	h.expect(h.get("events?to=1"), http.StatusOK, "No older events are left")
}

func TestALargeEventMakesASmallPage(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	n := event.MaxDataBytes - 16
	for name, data := range map[string]string{
		"string": `"` + strings.Repeat("<", n) + `"`, "number": strings.Repeat("7", n), "name": `{"` + strings.Repeat("k", n) + `":1}`,
		"array": "[" + strings.Repeat("1,", n/2) + "1]", "deep": strings.Repeat("[", 900) + strings.Repeat("]", 900),
	} {
		position := h.append("large", name, data)
		page := h.get("event?position=" + position.String())
		if h.expect(page, http.StatusOK, "only the beginning"); len(page.Body) > 200<<10 {
			t.Errorf("%s: the page has %d bytes", name, len(page.Body))
		}
		if e, err := event.DecodeJSON([]byte(h.get("download/event?position=" + position.String()).Body)); err != nil || string(e.Data) != data {
			t.Errorf("%s: the download lacks the data", name)
		}
	}
	if list := h.get("events"); len(list.Body) > 20<<10 {
		t.Errorf("the list has %d bytes", len(list.Body))
	}
}

func TestDataIsShownAsWritten(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	position := h.append("s", "t", `{"z":12345678901234567890,"a":["https://a.example/x","javascript:alert(1)","data:text/html,x","\u202e\u001b<b>"],"z":null}`)
	page := h.get("event?position=" + position.String())
	h.expect(page, http.StatusOK, `z : 12345678901234567890 a : [4 items]`, `"\u202e\u001b<b>" z : null`)
	if links := regexp.MustCompile(`<a href="[^/#][^"]*"`).FindAllString(page.Body, -1); len(links) != 1 || links[0] != `<a href="https://a.example/x"` {
		t.Errorf("got the links %q", links)
	}
	done, err := h.client.Append(t.Context(), "s", event.ExpectAny, event.Event{Source: "/test", Type: "t", Data: []byte{0xff, 0, 'A'}})
	h.must(err)
	h.expect(h.get("event?position="+done.Position.String()), http.StatusOK, "ff 00 41")
	h.expect(h.get("events"), http.StatusOK, "3 B of binary data")
}

func TestOneBoxFindsThings(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("order/1", "placed", "{}")
	_, err := h.client.CreateBucket(t.Context(), "stock", client.BucketConfig{})
	h.must(err)
	_, err = h.client.Commit(t.Context(), client.PutKeyOp("stock", "lamp", []byte("1"), client.PutOptions{}), client.PutKeyOp("stock", "1", []byte("1"), client.PutOptions{}))
	h.must(err)
	h.must(h.client.Define(t.Context(), workflows.Definition{Name: "fulfil", Version: 1}))
	_, _, err = h.client.StartRun(t.Context(), workflows.Start{ID: "o-7", Type: "fulfil"})
	h.must(err)
	for text, want := range map[string]string{
		"2": "event?position=2", " order/1 ": "events?stream=order/1", "o-7": "run?id=o-7",
		"lamp": "key?bucket=stock&key=lamp", "stock/lamp": "key?bucket=stock&key=lamp",
	} {
		if r := h.get("find?q=" + url.QueryEscape(text)); r.Header.Get("Location") != "/console/"+want {
			t.Errorf("%q leads to %q, want %s: %s", text, r.Header.Get("Location"), want, r.Text())
		}
	}
	h.expect(h.get("find?q=1"), http.StatusOK, "event 1", "key stock/1")
	h.expect(h.get("find?q=ord"), http.StatusOK, "stream order/1")
	h.expect(h.get("find?q=%00%ff"), http.StatusOK, "Nothing has this name")
}

func TestOverviewLeadsToThePlaceOfAnAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.expect(h.await("", "All is well"), http.StatusOK, "leader", "No events yet")
	_, err := h.client.CreateSubscription(t.Context(), event.Subscription{Name: "invoices", Stream: "order/1"}, managers.Start{Now: true})
	h.must(err)
	h.append("order/1", "placed", "{}")
	ctx, stop := context.WithCancel(t.Context())
	var member sync.WaitGroup
	defer member.Wait()
	defer stop()
	member.Go(func() {
		_ = h.client.Consume(ctx, "invoices", managers.Consumer{Member: "m", Handle: func(context.Context, managers.Delivery) managers.Settlement {
			return managers.Settlement{Verb: managers.Park, Reason: "no total"}
		}})
	})
	page := h.await("", `Subscription "invoices" has 1 dead letter`)
	h.expect(page, http.StatusOK, "1 thing needs you", "redrive")
	if got := h.attribute(page, `href="([^"]*)"><b>invoices`); got != "/console/subscription?name=invoices" {
		t.Errorf("the alarm leads to %s", got)
	}
	if page := h.as("operator").get(""); strings.Contains(page.Body, "invoices") {
		t.Errorf("a role without the right sees the subscription: %s", page.Text())
	}
}

func TestARoleIsOfferedOnlyWhatItMayDo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("order/1", "placed", "{}")
	h.append("secret/1", "hidden.type", "{}")
	h.must(h.client.SetRole(t.Context(), client.Role{Name: "orders", Grants: []client.Grant{{May: []string{"read"}, Names: map[string][]string{"streams": {"order/*"}}}}}))
	narrow := h.as("orders")
	for _, path := range []string{"", "events", "streams", "find?q=secret"} {
		page := narrow.get(path)
		if page.Status != http.StatusOK || regexp.MustCompile(`data-action|secret/|hidden\.type|class="problem`).MatchString(page.Body) {
			t.Errorf("%q: status %d: %s", path, page.Status, page.Body)
		}
	}
	narrow.expect(narrow.do("events.append", "stream", "order/1", "type", "t"), http.StatusForbidden, "You do not have permission", "lacks the right")
	narrow.expect(narrow.do("streams.purge", "stream", "order/1", "before", "2", "retype", "order/1"), http.StatusForbidden)
	if writer := h.as("writer"); !strings.Contains(writer.get("events").Body, "events.append") || strings.Contains(writer.get("streams").Body, "streams.purge") {
		t.Error("a writer may append, and may not purge")
	}
	nobody, err := h.client.CreateToken(t.Context(), "nobody", time.Time{})
	h.must(err)
	narrow.handler = console.New(console.Config{Client: h.connect(nobody)})
	narrow.expect(narrow.get(""), http.StatusForbidden, "edri roles bind token/nobody")
	h.expect(h.get("nowhere"), http.StatusNotFound, "Not found")
	h.expect(h.get("event?position=x"), http.StatusBadRequest, "is not a position")
}
