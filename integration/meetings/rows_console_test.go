package meetings

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/server/explain"
)

// withoutWork are the columns that change nothing for a question about the past.
func withoutWork() map[string]string {
	const why = "a question has no work to repeat, and no code"
	return map[string]string{"retry": why, "reset": why, "deploy": why}
}

// pastValues asks after each order for all earlier values of a key. A value is right, or else its event is
// deleted and the value is said to be unknown.
func pastValues() row {
	r := keys()
	r.name = "past values"
	r.streams = event.KeyStreamPrefix + orders
	r.senseless = withoutWork()
	put := r.order
	r.order = func(s *site, p *piece) {
		put(s, p)
		s.values = append(s.values, must(s.Bucket(orders).Get(s.ctx, "last", client.KeyReadOptions{})))
		for _, want := range s.values {
			got, err := explain.PastKey{Bucket: orders, Key: want.Key, Time: want.Stamp}.Get(s.ctx, s.Client, client.KeyReadOptions{})
			_, gone := s.Get(s.ctx, want.Revision, client.ReadOptions{})
			if !slices.Equal(got.Value, want.Value) && (gone == nil || event.CodeOf(err) != event.CodeCompacted) {
				s.Errorf("at %v: got %s, %v; want %s", want.Stamp, got.Value, err, want.Value)
			}
		}
	}
	return r
}

// openSearch is a console that stays open while the cluster behind its address changes.
type openSearch struct {
	pages  http.Handler
	server string
}

func (o *openSearch) page(s *site) string {
	o.server = "http://" + s.api
	if o.pages == nil {
		o.pages = console.New(console.Config{Connect: func(string) (*client.Client, error) {
			return client.New(client.Config{Servers: []string{o.server}})
		}})
	}
	w := httptest.NewRecorder()
	o.pages.ServeHTTP(w, httptest.NewRequestWithContext(s.ctx, http.MethodGet, o.server+console.Base+"events?type="+ordered+"&where=exists+id&rounds=100", nil))
	return w.Body.String()
}

// searches compares the console's count with the history after each order.
func searches() row {
	r := deliveries("searches")
	r.senseless = withoutWork()
	order := r.order
	r.order = func(s *site, p *piece) {
		order(s, p)
		var page string
		var want int
		s.await("the end of the search", func() bool {
			want = len(s.events(client.Query{Type: ordered}))
			page = s.search.page(s)
			return strings.Contains(page, `class="card hits"`) && want == len(s.events(client.Query{Type: ordered}))
		})
		if !strings.Contains(page, fmt.Sprintf("<h2>%d event", want)) || !strings.Contains(page, p.name) {
			s.Errorf("want %d events with %s, got:\n%s", want, p.name, page)
		}
	}
	return r
}
