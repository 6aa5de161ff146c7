package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) kvCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Put, get and watch keys",
		Long: `Put, get and watch keys. Each key belongs to a bucket. Every change is also an event in
the stream kv/BUCKET. The bucket "default" is created automatically when you first write a
key to it.`,
	}
	a.group(cmd)
	cmd.AddCommand(
		a.kvPutCommand(), a.kvGetCommand(), a.kvDeleteCommand(), a.kvListCommand(), a.kvHistoryCommand(),
		a.kvWatchCommand(), a.kvTxnCommand(), a.kvBucketCommand(),
	)
	return cmd
}

const defaultBucket = "default"

func registerBucket(flags *pflag.FlagSet, bucket *string) {
	flags.StringVarP(bucket, "bucket", "b", defaultBucket, "the bucket of the keys")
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
	c, err := parseConsistency(f.consistency)
	o := f.options
	o.Stale = c == client.Stale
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
	case isJSON(e.ContentType) && json.Valid(e.Value):
		j.Value = e.Value
	case utf8.Valid(e.Value):
		j.Value, _ = appendJSONLine(nil, string(e.Value)) // a string always can be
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
	b = fmt.Appendf(b, "%d  %s  %s  %s", e.Revision, formatTime(e.Stamp), e.Kind, printable(e.Key))
	if e.Kind != client.KeyPut {
		return b
	}
	if e.Value == nil {
		e.Value = []byte{} // there, of no bytes
	}
	b = fmt.Appendf(b, "  %s", preview(bytes.TrimSuffix(e.Value, []byte("\n"))))
	if !e.Expires.IsZero() {
		b = fmt.Appendf(b, "  (expires %s)", formatTime(e.Expires))
	}
	return b
}

// valueFrom returns the value that the command line gives: the argument itself,
// standard input for a dash, or the content of a file.
func (a *app) valueFrom(args []string, file string) ([]byte, error) {
	switch {
	case (len(args) > 0) == (file != ""):
		return nil, usagef("give exactly one value: after the key, as - for standard input, or with --file")
	case file != "":
		return a.readInput("the value", file)
	case args[0] != "-":
		return []byte(args[0]), nil
	}
	return a.readInput("the value", "-")
}

// writeRevision writes the result of a change: text for people, the revision for
// programs.
func (a *app) writeRevision(key string, revision event.Position, text string) error {
	return a.writeDone(struct {
		Key      string         `json:"key"`
		Revision event.Position `json:"revision,string"`
	}{key, revision}, "%s", text)
}

// writeEntries writes a list of entries that is not long.
func (a *app) writeEntries(list []client.KeyEntry) error {
	out := newListWriter(a.stdout, a.output)
	for _, e := range list {
		if err := writeEntry(out, e); err != nil {
			return err
		}
	}
	return out.close()
}

func writeEntry(out *listWriter, e client.KeyEntry) error {
	return out.item(
		func(b []byte) ([]byte, error) { return appendEntryLine(b, e), nil },
		func(b []byte) ([]byte, error) { return appendJSONLine(b, newEntryJSON(e)) },
	)
}
