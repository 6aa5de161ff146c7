package console_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// lastChange returns the commit time of the last event of a bucket, once a call has succeeded.
func (h *harness) lastChange(bucket string, err error) time.Time {
	h.t.Helper()
	h.must(err)
	for e, err := range h.client.Read(h.t.Context(), client.Query{Stream: "kv/" + bucket, Reverse: true}) {
		h.must(err)
		return e.Stamp
	}
	h.t.Fatal("the bucket has no event")
	return time.Time{}
}

// setKey puts a value, or deletes the key if it is empty. It returns the commit time.
func (h *harness) setKey(bucket, key, value string) time.Time {
	h.t.Helper()
	if value == "" {
		_, err := h.client.Bucket(bucket).Delete(h.t.Context(), key, client.DeleteOptions{})
		return h.lastChange(bucket, err)
	}
	_, err := h.client.Bucket(bucket).Put(h.t.Context(), key, []byte(value), client.PutOptions{})
	return h.lastChange(bucket, err)
}

func keyPath(bucket, key string, at time.Time) string {
	return "key?" + formOf("bucket", bucket, "key", key, "at", at.Format(time.RFC3339Nano)).Encode()
}

func (h *harness) expectPast(bucket, key string, at time.Time, want string) {
	h.t.Helper()
	page := h.get(keyPath(bucket, key, at))
	page.Body, _, _ = strings.Cut(page.Body, "Value now")
	h.expect(page, http.StatusOK, want)
}

func TestAKeysPageShowsItsValueAtAnyTime(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	for _, c := range []struct {
		bucket, key string
		history     int
	}{{"short", "k", 1}, {"long", "k", 10}, {"wide", strings.Repeat("k", event.MaxNameBytes+1), 1}} {
		_, err := h.client.CreateBucket(t.Context(), c.bucket, client.BucketConfig{History: c.history})
		made := h.lastChange(c.bucket, err)
		apple := h.setKey(c.bucket, c.key, "apple")
		h.setKey(c.bucket, c.key+"2", "of another key")
		pear := h.setKey(c.bucket, c.key, "pear")
		deleted := h.setKey(c.bucket, c.key, "")
		plum := h.setKey(c.bucket, c.key, "plum")
		want := map[time.Time]string{
			time.Unix(-5, 0): "not put yet", made.Add(-1): "not put yet", apple.Add(-1): "not put yet",
			apple: "apple", pear.Add(-1): "apple", pear: "pear", deleted: "it was deleted", plum: "plum",
		}
		expectAll := func() {
			for at, text := range want {
				h.expectPast(c.bucket, c.key, at, text)
			}
		}
		expectAll()
		want[h.lastChange(c.bucket, h.client.DeleteBucket(t.Context(), c.bucket))] = "the bucket was deleted"
		expectAll()
	}
	h.expect(h.get("key?bucket=short&key=k"), http.StatusOK, "An earlier value")
	h.expect(h.get("key?bucket=short&key=k&at=2199-01-01"), http.StatusOK, "in the future")

	_, err := h.client.Bucket("default").Put(t.Context(), "brief", []byte("fig"), client.PutOptions{TTL: time.Second})
	h.must(err)
	h.await("events?stream=kv/default", "edri.kv.expired")
	expired := h.lastChange("default", nil)
	h.expectPast("default", "brief", expired, "it expired")
	h.expectPast("default", "brief", expired.Add(-1), "fig")
}

func TestAKeysDeletedOrHiddenPastIsUnknown(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	apple := h.setKey("default", "k", "apple")
	deleted := h.setKey("default", "k", "")
	pear := h.setKey("default", "k", "pear")
	plum := h.setKey("default", "k", "plum")

	h.must(h.client.SetRole(t.Context(), client.Role{Name: "one-key", Grants: []client.Grant{{May: []string{"read"}, Names: map[string][]string{"keys": {"default/k"}, "streams": {"*"}}}}}))
	narrow := h.as("one-key")
	narrow.expectPast("default", "k", apple, "you may not read the stream")
	narrow.expectPast("default", "k", plum, "plum")

	// The rule leaves the put of apple, which then looks like the last change.
	_, err := h.client.SetRetentionRule(t.Context(), client.RetentionRule{StreamPrefix: "kv/", TypePrefix: "edri.kv.deleted", Age: time.Second})
	h.must(err)
	h.await("events?type=edri.kv.deleted", "No event matches")
	h.expectPast("default", "k", deleted, "is unknown")

	_, err = h.client.PurgeStreams(t.Context(), "kv/default")
	h.must(err)
	h.expectPast("default", "k", pear, "is unknown")
	h.expectPast("default", "k", plum, "plum")
}
