package main

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/server/servertest"
)

// visitor is a browser without scripts.
type visitor struct {
	t      *testing.T
	site   string
	client *http.Client
}

// load sends a form, or else a GET, follows redirects, and returns the last path and its page.
func (v visitor) load(path, form string, status int, texts ...string) (at, page string) {
	v.t.Helper()
	r := httptest.NewRequestWithContext(v.t.Context(), http.MethodGet, v.site+path, strings.NewReader(form))
	r.RequestURI = ""
	r.Header.Set("Accept", "text/html")
	if form != "" {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	answer, err := v.client.Do(r)
	if err != nil {
		v.t.Error(err)
		return "", ""
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	for _, want := range append(texts, "") {
		if err != nil || answer.StatusCode != status || !strings.Contains(string(text), want) {
			v.t.Errorf("%s %s: got %s, %v, want %d and %q: %s", path, form, answer.Status, err, status, want, text)
			break
		}
	}
	return answer.Request.URL.RequestURI(), string(text)
}

// openDesk serves the site under a prefix, and returns a function that makes visitors.
func openDesk(t *testing.T) (*client.Client, func() visitor) {
	config := client.Config{Servers: []string{servertest.Node(t, nil)}}
	cluster, err := client.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	types, err := os.ReadFile("types.yaml")
	if err == nil {
		_, err = cluster.ApplyTypes(t.Context(), types, client.ApplyTypesOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	site, err := gateway.Open(cluster, ".", gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.StripPrefix("/desk", site))
	var handlers sync.WaitGroup
	handlers.Go(func() {
		if err := run(t.Context(), config); t.Context().Err() == nil {
			t.Errorf("the handlers ended: %v", err)
		}
	})
	t.Cleanup(func() { handlers.Wait(); site.Close(); server.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for ; ; time.Sleep(10 * time.Millisecond) {
		if _, err := cluster.Subscription(ctx, "desk", client.Linearizable); err == nil {
			break
		} else if ctx.Err() != nil {
			t.Fatal(err)
		}
	}
	return cluster, func() visitor {
		jar, _ := cookiejar.New(nil) // it has no options that could be wrong
		return visitor{t, server.URL, &http.Client{Jar: jar}}
	}
}

func TestCustomersSeeAndChangeOnlyTheirOwnTickets(t *testing.T) {
	t.Parallel()
	cluster, newVisitor := openDesk(t)
	ann, bob := newVisitor(), newVisitor()
	ann.load("/desk/signup", "name=ann&password=secret+of+ann", 200, "Welcome, ann.", "There are no tickets here.")
	ann.load("/desk/", "title=", 422, "Say what is wrong.")
	ann.load("/desk/", "title=+++", 422, "Say what is wrong.")
	ticket, _ := ann.load("/desk/", "title=No+toner", 200, "Your ticket is open.", "by ann on", ">Close<")

	path := strings.TrimPrefix(ticket, "/desk")
	bob.load(ticket, "", 200, `name="next" value="`+path+`"`)
	bob.load("/desk/login", "name=ann&password=secret+of+bob", 422, "The name or the password is wrong.")
	ann.load(ticket, "text=It+is+urgent", 200, "<p>It is urgent</p> <small>ann,")
	ann.load(ticket, "text=++", 422, "Please write something.")
	ann.load("/desk/tickets/0000000000", "text=Hello", 404, "There is no such ticket")
	if at, _ := bob.load("/desk/signup", "name=bob&password=secret+of+bob&next="+path, 404); at != ticket {
		t.Errorf("the sign-up led to %s", at)
	}
	for _, try := range []struct {
		path, form string
		status     int
	}{
		{"/desk/", "", 200}, {"/desk/?user=ann", "", 200}, {"/desk/?status=../ann/open", "", 422}, {"/desk/api/tickets?user=ann", "", 200},
		{"/desk/all?role=staff", "", 403}, {"/desk/api/all", "", 403}, {ticket + "?role=staff&user=ann", "", 404},
		{ticket, "text=Me+too", 404}, {ticket, "text=", 404}, {ticket, "Edri-Method=PUT&status=none", 404}, {ticket, "Edri-Method=DELETE&role=staff", 404},
	} {
		if _, page := bob.load(try.path, try.form, try.status); strings.Contains(page, "No toner") || strings.Contains(page, "urgent") {
			t.Errorf("%s %s shows Ann's ticket to Bob: %s", try.path, try.form, page)
		}
	}

	for _, status := range []string{"open", "closed"} {
		ann.load(ticket, "Edri-Method=PUT&status="+status, 200, "The ticket is "+status+".", "<mark>"+status)
	}
	ann.load("/desk/", "", 200, "There are no tickets here.")
	ann.load("/desk/?status=closed", "", 200, "No toner")

	if _, err := cluster.Bucket("accounts").Put(t.Context(), "users/bob", []byte(`{"role":"staff"}`), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	bob.load("/desk/all?status=closed", "", 200, "No toner", "All tickets")
	bob.load("/desk/api/all", "", 200, "No toner")
	bob.load(ticket, "text=On+my+way", 200, "It is urgent", "<p>On my way</p> <small>bob,")
	bob.load(ticket, "Edri-Method=DELETE", 200, "“No toner” is deleted.")
	bob.load(ticket, "", 404, "Back to the tickets", "Log out")
	bob.load("/desk/logout", "&", 200, "You are logged out.")
	bob.load("/desk/api/tickets", "", 200, "<h1>Log in</h1>")
}

func TestLinksLeadThrough1200Tickets(t *testing.T) {
	t.Parallel()
	_, newVisitor := openDesk(t)
	ann := newVisitor()
	ann.load("/desk/signup", "name=ann&password=secret+of+ann", 200)
	writer := visitor{t, ann.site, &http.Client{Jar: ann.client.Jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
	var writers sync.WaitGroup
	for w := range 2 { // as many as the client keeps connections
		writers.Go(func() {
			for i := 0; i < 600 && !t.Failed(); i++ {
				writer.load("/desk/", fmt.Sprintf("title=Ticket+%d-%d", w, i), 303)
			}
		})
	}
	writers.Wait()

	ids, next := regexp.MustCompile(`href="/desk/tickets/(\d+)"`), regexp.MustCompile(`rel="next" href="([^"]+)"`)
	var listed []string
	for at := "/desk/"; at != "" && len(listed) <= 1200; {
		_, page := ann.load(at, "", 200)
		for _, id := range ids.FindAllStringSubmatch(page, -1) {
			listed = append(listed, id[1])
		}
		if at = ""; next.MatchString(page) {
			at = html.UnescapeString(next.FindStringSubmatch(page)[1])
		}
	}
	if len(listed) != 1200 {
		t.Fatalf("the pages list %d tickets", len(listed))
	}
	// Programs get the same tickets, the oldest first.
	for at := "/desk/api/tickets?limit=500"; at != ""; {
		var got struct {
			Tickets struct {
				Items []struct{ Value Ticket }
				Next  string
			}
		}
		if _, text := ann.load(at, "", 200); json.Unmarshal([]byte(text), &got) != nil || len(got.Tickets.Items) > len(listed) {
			t.Fatalf("%s: got %.200s", at, text)
		}
		for _, item := range got.Tickets.Items {
			if want := listed[len(listed)-1]; item.Value.ID != want {
				t.Fatalf("got the ticket %s, want %s", item.Value.ID, want)
			}
			listed = listed[:len(listed)-1]
		}
		at = got.Tickets.Next
	}
	if len(listed) > 0 {
		t.Errorf("the JSON lacks %d tickets", len(listed))
	}
}
