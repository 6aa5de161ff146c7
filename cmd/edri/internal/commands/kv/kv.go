package kv

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri kv`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Put, get and watch keys",
		Long: `Put, get and watch keys. Each key belongs to a bucket. Every change is also an event in
the stream kv/BUCKET. The bucket "default" is created automatically when you first write a
key to it.`,
	}
	a.Group(cmd)
	cmd.AddCommand(
		putCommand(a), getCommand(a), deleteCommand(a), listCommand(a), historyCommand(a),
		watchCommand(a), txnCommand(a), bucketCommand(a),
	)
	return cmd
}

// keyFreshness are the flags that say how fresh a read of keys is to be.
type keyFreshness struct {
	consistency string
	options     client.KeyReadOptions
}

func (f *keyFreshness) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.consistency, "consistency", "linearizable", "linearizable (sees every acknowledged write) or stale (may lag behind)")
	flags.Uint64Var((*uint64)(&f.options.MinPosition), "min-position", 0, "read as soon as the node has caught up to this event position, such as the revision that a put returned")
}

func (f *keyFreshness) parse() (client.KeyReadOptions, error) {
	c, err := flagvalue.ParseConsistency(f.consistency)
	o := f.options
	o.Stale = c == client.AllowStale
	return o, err
}

// entryJSON is an entry as JSON. The value is JSON where the content type says so, else
// text where it is that, else base64.
type entryJSON struct {
	Key         string          `json:"key,omitempty"`
	Kind        string          `json:"kind"`
	Value       json.RawMessage `json:"value,omitempty"`
	ValueBase64 []byte          `json:"value_base64,omitempty"`
	ContentType string          `json:"content_type,omitempty"`
	Revision    event.Position  `json:"revision,string"`
	Created     event.Position  `json:"created,omitempty,string"`
	Time        time.Time       `json:"time"`
	Expires     *time.Time      `json:"expires,omitempty"`
}

func newEntryJSON(e client.KeyEntry) entryJSON {
	j := entryJSON{
		Key: e.Key, Kind: e.Kind.String(), ContentType: e.ContentType, Revision: e.Revision, Created: e.Created, Time: e.Stamp,
	}
	switch {
	case e.Kind != client.KeyPut:
	case payload.IsJSON(e.ContentType) && json.Valid(e.Value):
		j.Value = e.Value
	case utf8.Valid(e.Value):
		j.Value, _ = output.AppendJSONLine(nil, string(e.Value)) // a string always can be
	default:
		j.ValueBase64 = e.Value
	}
	if !e.Expires.IsZero() {
		j.Expires = &e.Expires
	}
	return j
}

// appendEntryLine is an entry on one line for people.
func appendEntryLine(b []byte, e client.KeyEntry) []byte {
	b = fmt.Appendf(b, "%d  %s  %s  %s", e.Revision, explain.ExactTime(e.Stamp), e.Kind, explain.Printable(e.Key))
	if e.Kind != client.KeyPut {
		return b
	}
	if e.Value == nil {
		e.Value = []byte{} // there, of no bytes
	}
	b = fmt.Appendf(b, "  %s", explain.Preview(bytes.TrimSuffix(e.Value, []byte("\n"))))
	if !e.Expires.IsZero() {
		b = fmt.Appendf(b, "  (expires %s)", explain.Time(e.Expires))
	}
	return b
}

// valueFrom returns the value that the command line gives: the argument itself,
// standard input for a dash, or the content of a file.
func valueFrom(a *app.App, args []string, file string) ([]byte, error) {
	switch {
	case (len(args) > 0) == (file != ""):
		return nil, cli.Usagef("give exactly one value: after the key, as - for standard input, or with --file")
	case file != "":
		return payload.ReadInput(a, "the value", file)
	case args[0] != "-":
		return []byte(args[0]), nil
	}
	return payload.ReadInput(a, "the value", "-")
}

// writeRevision writes the result of a change: text for people, the revision for
// programs.
func writeRevision(a *app.App, key string, revision event.Position, text string) error {
	return a.WriteDone(struct {
		Key      string         `json:"key"`
		Revision event.Position `json:"revision,string"`
	}{key, revision}, "%s", text)
}

// writeEntries writes a list of entries that is not long.
func writeEntries(a *app.App, list []client.KeyEntry) error {
	out := output.NewListWriter(a.Stdout, a.Output)
	for _, e := range list {
		if err := writeEntry(out, e); err != nil {
			return err
		}
	}
	return out.Close()
}

func writeEntry(out *output.ListWriter, e client.KeyEntry) error {
	return out.Item(
		func(b []byte) ([]byte, error) { return appendEntryLine(b, e), nil },
		func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, newEntryJSON(e)) },
	)
}
