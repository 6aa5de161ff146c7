package console_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

var dialogPattern = regexp.MustCompile(`<form data-do="([^"]*)" data-args="([^"]*)"`)

// openDialog opens a dialog, and checks its text. It returns a function that confirms the dialog with more fields.
func (h *harness) openDialog(path string, parts ...string) func(pairs ...string) reply {
	h.t.Helper()
	r := h.get("do/" + path)
	h.expect(r, http.StatusOK, parts...)
	m := dialogPattern.FindStringSubmatch(r.Body)
	return func(pairs ...string) reply {
		form, err := url.ParseQuery(html.UnescapeString(m[2]) + "&" + formOf(pairs...).Encode())
		h.must(err)
		form.Set("once", rand.Text())
		return h.send(http.MethodPost, "do/"+m[1], form)
	}
}

func TestRetryAllShowsAPreviewAndRetriesOnlyThoseRuns(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	shop := consoletest.OpenShop(t, h.client)
	shown := append(shop.Order("charge", 2), shop.Order("ship", 3)...)
	h.await("failures", "Failed at ship: 3 runs, compensated charge: 2 runs")

	confirm := h.openDialog("runs.retry?type=order&group=all", "Retry: 5 runs of order", "2 runs would continue", "3 runs would start over",
		"3 runs were compensated by refund", "charge 3 New", "ship 3 New", "charge 2 The same",
		"3 runs have a risk", "Accept this risk", "--cutoff")
	shop.Order("ship", 3)
	shop.Mend()
	h.expect(confirm("accept:repeat", "true"), http.StatusOK)
	h.await("failures", "Retried 5 runs")
	for _, run := range shown {
		if r, err := h.client.WaitRun(t.Context(), client.RunID{ID: run.ID}); r.Status != workflows.Completed {
			t.Errorf("%s is %s (%v)", run.ID, r.Status, err)
		}
	}
	h.await("failures", "3 unresolved")
	if got := shop.Charges(); got != 6+5 {
		t.Errorf("got %d charges, want 6 before the repair and 5 in it", got)
	}
	if _, err := h.as("reader").client.PreviewBulkRepair(t.Context(), workflows.BulkRepair{Workflow: "order"}); event.CodeOf(err) != event.CodeDenied {
		t.Errorf("a reader's preview: got %v, want denied", err)
	}
}

func TestAcceptAndRetryLeavesRunsThatFailedLater(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	button := regexp.MustCompile(`data-args="([^"]*)"[^>]*>Accept and retry`)
	for _, hasCutoff := range []bool{true, false} {
		h := open(t)
		shop := consoletest.OpenShop(t, h.client)
		shop.Order("ship", 2)
		if hasCutoff {
			confirm := h.openDialog("runs.retry?type=order&group=all", "Retry: 2 runs")
			shop.Order("ship", 1)
			h.expect(confirm(), http.StatusOK)
		} else {
			h.expect(h.do("runs.retry", "type", "order", "group", "all"), http.StatusOK)
			shop.Order("ship", 1)
		}
		shop.Mend()
		arguments := button.FindStringSubmatch(h.await("failures", "Accept and retry").Body)[1]
		confirm := h.openDialog("runs.retry?"+html.UnescapeString(arguments), "Retry: 2 runs", "too late for the earlier repair")
		if t.Failed() {
			return
		}
		h.expect(confirm("accept:repeat", "on"), http.StatusOK)
		h.await("failures", "Retried 2 runs")
		h.await("failures", "1 unresolved")
	}
}

func TestAPreviewNamesTheRefundOfARunThatFailedOutsideItsSteps(t *testing.T) {
	t.Parallel()
	h := open(t)
	consoletest.OpenShop(t, h.client).Order("error", 1)
	h.await("failures", "the workflow's own code: 1 run, compensated")
	h.openDialog("runs.retry?type=order&group=all", "1 run was compensated by refund")
}

func TestOnlyAnEndedRunOwesARefundAndItsDismissalSaysSo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	shop := consoletest.OpenShop(t, h.client)
	runs := shop.Order("panic", 3)
	if page := h.await("failures", "3 unresolved"); strings.Contains(page.Text(), "owed") {
		t.Errorf("a paused run owes something: %s", page.Text())
	}
	for _, run := range runs[:2] {
		h.must(h.client.TerminateRun(t.Context(), run, ""))
	}
	const owed = "compensation is owed. A dismissal does not do this work"
	h.openDialog(fmt.Sprintf("runs.dismiss?run=%s/%d", runs[0].ID, runs[0].Number), "In 1 run, a "+owed)
	h.openDialog("runs.dismiss?filter=type+%3D+%22order%22", "3 matching runs", "In 2 runs, a "+owed)
	confirm := h.openDialog("runs.dismiss?type=order&group=all", "Dismiss: 2 runs", "In 2 runs, a "+owed)
	h.must(h.client.TerminateRun(t.Context(), runs[2], ""))
	h.expect(confirm(), http.StatusOK)
	h.await("failures", "Dismissed 2 runs")
	h.await("failures", "1 unresolved")
}

func TestADialogForAFilterChangesOnlyTheRunsThatItCounted(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	shop := consoletest.OpenShop(t, h.client)
	runs := shop.Order("panic", 3)
	confirm := h.openDialog("runs.terminate?filter=paused+%3D+true", "3 matching runs")

	late := shop.Order("panic", 1)[0]
	before := h.run(runs[0].ID).Advance
	h.must(h.client.ResumeRun(t.Context(), runs[0], ""))
	for r := h.run(runs[0].ID); !r.Paused || r.Advance == before; r = h.run(runs[0].ID) {
		time.Sleep(20 * time.Millisecond)
	}
	h.expect(confirm("retype", "terminate"), http.StatusOK, "Terminated 2 runs. Left out 2 runs")
	if h.run(late.ID).Status != workflows.Running || h.run(runs[0].ID).Status != workflows.Running {
		t.Error("a run that failed after the dialog had opened is terminated")
	}
}

func TestTheNextDialogAsksAboutRunsThatWereNotCounted(t *testing.T) {
	t.Parallel()
	h := open(t)
	h.must(h.client.Define(t.Context(), workflows.Definition{Name: "w", Version: 1}))
	for _, id := range []string{"a", "b", "c"} {
		_, _, err := h.client.StartRun(t.Context(), workflows.Start{Type: "w", ID: id})
		h.must(err)
	}
	const filter = `type = "w"`
	var rest string
	for page, err := range h.client.RunPages(t.Context(), filter, client.ListOptions{Page: 1}) {
		h.must(err)
		rest = page.Cursor
		break
	}
	done := h.do("runs.pause", "filter", filter, "shown", fmt.Sprint(h.run("c").Number, ".0"), "rest", rest)
	h.expect(done, http.StatusOK, "Paused 1 run. edri")
	_, next, _ := strings.Cut(done.Header.Get("Edri-Next"), "do/")
	h.expect(h.openDialog(next, "2 matching runs")(), http.StatusOK, "Paused 2 runs")
}

func TestADialogForAllDeadLettersChangesOnlyThoseThatItCounted(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	_, err := h.client.CreateSubscription(t.Context(), event.Subscription{Name: "mail", Stream: "s"}, managers.Start{First: true})
	h.must(err)
	var member sync.WaitGroup
	member.Go(func() {
		_ = h.client.Consume(t.Context(), "mail", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement { // ends with the test
			return managers.Settlement{Verb: managers.Park, Reason: "no"}
		}})
	})
	t.Cleanup(member.Wait)
	first := h.append("s", "t", "1")
	h.append("s", "t", "2")
	h.append("s", "t", "3")
	h.await("subscription?name=mail", "Dead letters 3")
	redrive := h.openDialog("dead.redrive-all?name=mail&all=1", "Redrive 3 dead letters of mail", "redrive mail --all --cutoff")
	h.append("s", "t", "4")
	h.await("subscription?name=mail", "Dead letters 4")
	h.expect(redrive(), http.StatusOK, "Redrove 3 dead letters")

	h.await("subscription?name=mail", "Dead letters 4")
	dismiss := h.openDialog("dead.dismiss?name=mail&all=1", "Dismiss 4 dead letters of mail", "dismiss mail --all --cutoff")
	_, err = h.client.Redrive(t.Context(), "mail", first) // it fails again
	h.must(err)
	h.append("s", "t", "5")
	h.await("subscription?name=mail", "Dead letters 5")
	h.expect(dismiss("reason", "old", "retype", "mail"), http.StatusOK, "Dismissed 3 dead letters")
}
