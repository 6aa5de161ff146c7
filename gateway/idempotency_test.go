package gateway_test

import (
	"net/url"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
)

func keys(t *testing.T, s *shop) {
	const key = "0123456789abcdef-%d"
	send := func(path, body, key string, headers ...string) answer {
		return s.do(t, "POST", path, body, append(headers, "Idempotency-Key", key)...)
	}
	answers := make([]answer, 5)
	var sending sync.WaitGroup
	for i := range answers {
		sending.Go(func() { answers[i] = send("/orders", "items=tea&count=1", key) })
	}
	sending.Wait()
	first := 0
	for _, a := range answers {
		if a.want(t, 303); a.Header.Get("Location") != answers[0].Header.Get("Location") {
			t.Errorf("one key has the orders %s and %s", a.Header.Get("Location"), answers[0].Header.Get("Location"))
		}
		if a.Header.Get("Idempotency-Replayed") == "" {
			first++
		}
	}
	if first != 1 {
		t.Errorf("%d answers are the first", first)
	}
	// A form has the key in a field.
	again := s.do(t, "POST", "/orders", "items=tea&count=1&Idempotency-Key="+url.QueryEscape(key))
	if again.want(t, 303); again.Header.Get("Idempotency-Replayed") != "true" {
		t.Error("the key of a form is another one")
	}
	send("/orders", "items=milk&count=1", key).want(t, 422, "used with other data")
	s.do(t, "POST", "/orders", "items=milk&count=1&Idempotency-Key="+url.QueryEscape(key), browser...).want(t, 422, "If you want both, send it again")
	send("/orders", "items=tea&count=1", "short").want(t, 422, "16 to 255 characters")
	for i := range 2 {
		a := send("/orders/keyed/seen", "by=ann", key)
		if a.want(t, 202); (a.Header.Get("Idempotency-Replayed") != "") != (i > 0) {
			t.Errorf("notification %d has the headers %v", i, a.Header)
		}
	}
	send("/orders/keyed/seen", "by=bob", key).want(t, 422, "used with other data")
	count := 0
	for _, err := range s.cluster.Read(t.Context(), client.Query{Stream: "order/keyed", Consistency: client.Linearizable}) {
		if count++; err != nil {
			t.Fatal(err)
		}
	}
	if count != 1 {
		t.Errorf("%d events have one key", count)
	}
	// Each user has keys of their own.
	for i, user := range []string{"ann", "ann", "bob"} {
		a := send("/mine", "items=tea", "short", "Cookie", "session="+user)
		if a.want(t, 202); (a.Header.Get("Idempotency-Replayed") != "") != (i == 1) {
			t.Errorf("%s, request %d: headers are %v", user, i, a.Header)
		}
	}
}

// Sites without types.yaml get the same key at the same route. Each has two gateways, in different folders.
func keysOfSites(t *testing.T, s *shop) {
	for _, site := range []string{
		"routes: {POST /: {notify: book.signed}}",
		"routes: {POST /: {notify: poll.answered}}",
		"routes: {POST /: {notify: book.signed, stream: other}}",
		"routes: {POST /: {notify: book.signed}}\nname: north",
		"routes: {POST /: {notify: book.signed}}\nname: south",
	} {
		for _, replayed := range []string{"", "true"} {
			a := s.beside(t, site).do(t, "POST", "/", "by=ann", "Idempotency-Key", "the same at all sites")
			a.want(t, 202)
			a.wantHeader(t, "Idempotency-Replayed", replayed)
		}
	}
}
