package keys

import (
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// pastValue is a key at the time that the reader has asked for. It has Entry, Verdict or Err.
type pastValue struct {
	Time     time.Time
	Entry    *client.KeyEntry
	Verdict  show.Status
	Note     string
	Warnings []string
	Err      error
	Command  string
}

// loadPastValue takes the key's last changes, oldest first.
func loadPastValue(v *ui.Visit, bucket, key string, history []client.KeyEntry) *pastValue {
	at, err := explain.ParseKeyTime(v.Params.Get("at"), time.Now())
	if err != nil {
		return &pastValue{Err: err}
	}
	p := &pastValue{Time: at, Command: shell.Edri("kv get", key).Flag("bucket", bucket).Flag("at", at.UTC().Format(time.RFC3339Nano)).String()}
	past := explain.PastKey{Bucket: bucket, Key: key, Time: at}
	p.Warnings = past.RestoreWarnings(v.Ctx, v.Client)
	e, err := past.GetWith(v.Ctx, v.Client, history, client.KeyReadOptions{})
	if err == nil {
		p.Entry = &e
		p.Note = past.Overdue(e)
		return p
	}
	p.Note = event.AsError(err).Message
	switch event.CodeOf(err) {
	case event.CodeNotFound:
		p.Verdict = show.Status{Text: "no value", Tone: ""}
	case event.CodeCompacted, event.CodeDenied:
		p.Verdict = show.Status{Text: "unknown", Tone: "warn"}
	default:
		p.Err = err
	}
	return p
}

// hadKey reports whether the bucket's stream has a change of a key that the bucket has forgotten.
func hadKey(v *ui.Visit, bucket, key string) bool {
	_, found, _ := v.OneEvent(client.Query{Stream: event.KeyStreamPrefix + bucket, Subject: key, Reverse: true}) // the stream may be hidden
	return found
}
