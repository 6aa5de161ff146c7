package keys

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

const (
	revisionsShown = 20
	// maxHistoryBytes is about how much a page reads of a key's history in one go.
	maxHistoryBytes = 8 << 20
	// maxEditedBytes is the size of the largest value that a dialog offers to edit.
	maxEditedBytes = 64 << 10
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "keys", Template: "keys", Section: "keys", Load: loadKeys})
	catalog.AddPage(ui.Page{Path: "key", Template: "key", Section: "keys", Load: loadKey})
	writes := func(a url.Values) []core.Right {
		return ui.Rights(core.Write, core.Keys, a.Get("bucket")+"/"+a.Get("key"))
	}
	catalog.AddAction(ui.Action{Name: "key.put", Label: "Edit", Main: true, Needs: writes, Ask: askPut, Command: putCommand, Do: putKey})
	catalog.AddAction(ui.Action{
		Name: "key.delete", Label: "Delete", Destructive: true, Needs: writes,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Delete " + a.Get("key"), Text: "The key is deleted only if it still has the value that you see.", Harmful: true}, nil
		},
		Command: func(a url.Values) string {
			return ui.WithFlags(shell.Edri("kv del", a.Get("key")), a, "bucket", "revision").String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			ctx, seen, err := expectSeen(v, a)
			if err == nil {
				_, err = v.Client.Bucket(a.Get("bucket")).Delete(ctx, a.Get("key"), client.DeleteOptions{Expected: &seen})
			}
			return ui.Outcome{Text: "Deleted " + a.Get("key") + "."}, err
		},
	})
}

// keyList is the list of buckets, or of one bucket's keys.
type keyList struct {
	Buckets []client.BucketInfo
	Bucket  *client.BucketInfo
	Keys    []client.KeyEntry
	List    ui.ListFrame
}

var bucketListing = ui.Listing[client.BucketInfo]{
	Noun:   "bucket",
	Cursor: func(r client.BucketInfo) string { return r.Name },
	Columns: []ui.Column[client.BucketInfo]{
		ui.ByValue("name", func(r client.BucketInfo) string { return r.Name }),
		ui.ByValue("keys", func(r client.BucketInfo) uint64 { return r.Keys }),
		ui.ByValue("size", func(r client.BucketInfo) uint64 { return r.ValueBytes }),
	},
}

var keyListing = ui.Listing[client.KeyEntry]{
	Noun:      "key",
	Cursor:    func(r client.KeyEntry) string { return r.Key },
	Time:      func(r client.KeyEntry) time.Time { return r.Stamp },
	TimeLabel: "Changed",
	Columns: []ui.Column[client.KeyEntry]{
		ui.ByValue("key", func(r client.KeyEntry) string { return r.Key }),
		ui.ByValue("size", func(r client.KeyEntry) int { return len(r.Value) }),
		ui.ByValue("changed", func(r client.KeyEntry) event.Position { return r.Revision }),
		ui.ByTime("expires", func(r client.KeyEntry) time.Time { return r.Expires }),
	},
}

func loadKeys(v *ui.Visit) (any, error) {
	bucket, prefix, after := v.Params.Get("bucket"), v.Params.Get("prefix"), v.Params.Get("after")
	if bucket == "" {
		buckets, more, err := ui.Take(v.Client.BucketsAfter(v.Ctx, prefix, after, client.KeyReadOptions{}), ui.ListWindow)
		p := bucketListing.Page(v, buckets, more)
		return keyList{Buckets: p.Rows, List: p.List}, err
	}
	v.Title = bucket
	page, err := v.Client.Bucket(bucket).Page(v.Ctx, prefix, after, ui.ListWindow, client.KeyReadOptions{})
	if err != nil {
		return nil, err
	}
	p := keyListing.Page(v, page.Keys, page.More)
	list := keyList{Keys: p.Rows, List: p.List}
	if info, err := v.Client.BucketInfo(v.Ctx, bucket, client.KeyReadOptions{}); err == nil { // a role may allow only some keys
		list.Bucket = &info
	}
	return list, nil
}

type keyPage struct {
	Bucket, Key string
	Epoch       event.Epoch      // to which the revisions belong
	Now         *client.KeyEntry // nil: the key does not exist now
	Changes     []keyChange      // the newest first
	Cut         bool             // there were earlier changes
	Past        *pastValue       // nil: the reader has named no time
}

type keyChange struct {
	client.KeyEntry
	Difference []show.DifferenceLine // from the value before
	Same       bool
}

func loadKey(v *ui.Visit) (any, error) {
	p := keyPage{Bucket: cmp.Or(v.Params.Get("bucket"), "default"), Key: v.Params.Get("key")}
	v.Title = p.Key
	var err error
	if p.Epoch, err = v.Client.Epoch(v.Ctx); err != nil {
		return nil, err
	}
	b := v.Client.Bucket(p.Bucket)
	now, missing := b.Get(v.Ctx, p.Key, client.KeyReadOptions{})
	if missing == nil {
		p.Now = &now
	} else if !explain.IsMissing(missing) {
		return nil, missing
	}
	list, cut, err := keyHistory(v, b, now, p.Key)
	if err != nil && !explain.IsMissing(err) { // a deleted bucket still has its events
		return nil, err
	}
	if v.Params.Get("at") != "" {
		p.Past = loadPastValue(v, p.Bucket, p.Key, list)
	} else if len(list) == 0 && missing != nil && !hadKey(v, p.Bucket, p.Key) {
		return nil, missing
	}
	p.Cut = cut || len(list) > revisionsShown || len(list) == 0
	for i := len(list) - 1; i >= max(len(list)-revisionsShown, 0); i-- {
		c := keyChange{KeyEntry: list[i]}
		if i > 0 && c.Kind == client.KeyPut && list[i-1].Kind == client.KeyPut {
			c.Difference, c.Same = show.DifferenceOf(list[i-1].Value, c.Value), bytes.Equal(list[i-1].Value, c.Value)
		}
		p.Changes = append(p.Changes, c)
	}
	return p, nil
}

// keyHistory returns changes of a key, the oldest first. A history of large values can have a gigabyte, so
// for such a key it goes back from the current value, for a few revisions.
func keyHistory(v *ui.Visit, b *client.Bucket, now client.KeyEntry, key string) (list []client.KeyEntry, cut bool, err error) {
	const longestHistory = 1000
	if len(now.Value)*longestHistory <= maxHistoryBytes {
		return b.History(v.Ctx, key, client.KeyReadOptions{})
	}
	list = []client.KeyEntry{now}
	for size := 0; list[0].Revision != now.Created; size += len(list[0].Value) {
		if len(list) > revisionsShown || size > maxHistoryBytes {
			return list, true, nil
		}
		before, err := b.Get(v.Ctx, key, client.KeyReadOptions{At: list[0].Revision - 1})
		if event.CodeOf(err) == event.CodeCompacted || explain.IsMissing(err) {
			return list, true, nil
		} else if err != nil {
			return nil, false, err
		}
		list = slices.Insert(list, 0, before)
	}
	return list, false, nil
}

// askPut offers the value at the argument "revision" for editing, or a new key if the revision is 0.
func askPut(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	seen, err := revisionSeen(a)
	if err != nil {
		return ui.Dialog{}, err
	}
	value := ui.Field{Name: "value", Label: "Value", Lines: 10}
	kind := ui.Field{Name: "content-type", Label: "Content type", Value: "application/json", Hint: "text/plain for text"}
	life := ui.Field{Name: "ttl", Label: "Time to live", Hint: "such as 30m; 0 for no expiry; empty for the bucket's default"}
	if seen == 0 {
		key := ui.Field{Name: "key", Label: "Key", Value: a.Get("key"), Required: true}
		return ui.Dialog{Title: "New key in " + a.Get("bucket"), Text: "The key is set only if it does not exist.", Fields: []ui.Field{key, value, kind, life}}, nil
	}
	e, err := v.Client.Bucket(a.Get("bucket")).Get(v.Ctx, a.Get("key"), client.KeyReadOptions{})
	if err != nil {
		return ui.Dialog{}, err
	}
	kind.Value, life.Value = e.ContentType, "0"
	if !e.Expires.IsZero() {
		life.Value = event.FormatDays(max(time.Until(e.Expires).Round(time.Second), time.Second))
	}
	if e.Revision == seen && survivesEditing(e.Value) {
		value.Value = string(e.Value)
	} else {
		value.Hint, value.Required = "The value is not shown here: it has changed, is large, or is not plain text. What you type replaces it.", true
	}
	text := fmt.Sprintf("The key is set only if it is still at revision %s, so you overwrite nobody's change.", show.Number(seen))
	return ui.Dialog{Title: "Edit " + e.Key, Text: text, Fields: []ui.Field{value, kind, life}}, nil
}

// survivesEditing reports whether a text area gives a value back as it is.
func survivesEditing(value []byte) bool {
	return len(value) <= maxEditedBytes && utf8.Valid(value) &&
		!bytes.ContainsFunc(value, func(r rune) bool { return !unicode.IsPrint(r) && r != '\n' && r != '\t' })
}

func putCommand(a url.Values) string {
	c := shell.Edri("kv put", cmp.Or(a.Get("key"), "KEY"))
	if value := a.Get("value"); len(value) > 200 || strings.ContainsAny(value, "\n\x00") {
		c = c.Flag("file", "FILE")
	} else {
		c = c.Args(value)
	}
	return ui.WithFlags(c, a, "bucket", "revision", "content-type", "ttl").String()
}

func putKey(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	ctx, seen, err := expectSeen(v, a)
	if err != nil {
		return ui.Outcome{}, err
	}
	value, o := []byte(a.Get("value")), client.PutOptions{ContentType: strings.TrimSpace(a.Get("content-type"))}
	if o.ContentType != "" {
		if err := event.CheckData(o.ContentType, value); err != nil {
			return ui.Outcome{}, err
		}
	}
	if text := strings.TrimSpace(a.Get("ttl")); text != "" {
		if o.TTL, err = event.ParseDuration(text); err != nil || o.TTL < 0 {
			return ui.Outcome{}, event.Errorf(event.CodeInvalid, "time to live %q: must be 0 or a duration such as 30m or 7d", text)
		}
		o.TTL = cmp.Or(o.TTL, client.NoTTL)
	}
	revision, err := v.Client.Bucket(a.Get("bucket")).CompareAndSet(ctx, a.Get("key"), seen, value, o)
	return ui.Outcome{Text: fmt.Sprintf("%s is at revision %s.", a.Get("key"), show.Number(revision)), Go: show.Link("key", "bucket", a.Get("bucket"), "key", a.Get("key"))}, err
}
