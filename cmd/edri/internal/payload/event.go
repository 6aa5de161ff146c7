package payload

import (
	"fmt"
	"io"
	"os"
	"strings"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// DefaultSource names where events come from that a person makes by hand.
const DefaultSource = "/edri/cli"

// EventFlags are the flags that make up an event.
type EventFlags struct {
	Event      event.Event
	Stream     string
	data       string
	DataFile   string
	extensions []string
	correlate  string
	HasData    bool // --data was given; the command sets it
}

// Register adds the flags to cmd.
func (f *EventFlags) Register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.Event.Type, "type", "", "type of the event (required)")
	flags.StringVar(&f.Stream, "stream", "", "stream to append to; default the subject, or the source if there is no subject")
	flags.StringVar(&f.Event.Subject, "subject", "", "the thing that the event is about, such as order/1")
	flags.StringVar(&f.Event.Source, "source", DefaultSource, "URI reference that identifies the event's producer")
	flags.StringVar(&f.Event.ID, "id", "", "id of the event, unique within its source; default a new UUID")
	flags.StringVar(&f.data, "data", "", "the event's data")
	flags.StringVar(&f.DataFile, "data-file", "", "file with the event's data; - for standard input")
	flags.StringVar(&f.Event.DataContentType, "content-type", "", "media type of the data; default application/json if it is JSON, else text/plain")
	flags.StringVar(&f.correlate, "correlation", "", "correlation id")
	flags.StringArrayVar(&f.extensions, "extension", nil, "extension attribute as NAME=VALUE; may be repeated")
	cmd.MarkFlagsMutuallyExclusive("data", "data-file")
}

// EventFrom builds the event that the flags describe.
func EventFrom(a *app.App, f EventFlags) (event.Event, error) {
	e := f.Event
	if e.Type == "" {
		return e, cli.Usagef("--type is required")
	}
	if e.ID == "" {
		e.ID = uuid.NewV7().String()
	}
	e.Extensions = map[string]event.Value{}
	err := f.AddExtensions(&e)
	if err != nil {
		return e, err
	}
	data, err := ReadData(a, f)
	if err != nil {
		return e, err
	}
	e.Data, e.DataContentType, err = TypedData(data, e.DataContentType)
	return e, err
}

// AddExtensions sets the further attributes that the flags give.
func (f *EventFlags) AddExtensions(e *event.Event) error {
	for _, x := range f.extensions {
		name, value, ok := strings.Cut(x, "=")
		if !ok || name == "" {
			return cli.Usagef("--extension %q: must be NAME=VALUE", x)
		}
		e.Extensions[name] = event.String(value)
	}
	if f.correlate != "" {
		e.Extensions[event.AttrCorrelation] = event.String(f.correlate)
	}
	return nil
}

// ReadData returns the event's data, from --data or --data-file.
func ReadData(a *app.App, f EventFlags) ([]byte, error) {
	if f.DataFile == "" {
		if !f.HasData {
			return nil, nil
		}
		if f.Event.DataContentType == "" && NamesInput(f.data) {
			return nil, cli.Usagef("--data %s: this flag does not read files; use --data-file %s, or add --content-type text/plain to send this text", f.data, strings.TrimPrefix(f.data, "@"))
		}
		return []byte(f.data), nil
	}
	in := a.Stdin
	if f.DataFile != "-" {
		file, err := os.Open(f.DataFile)
		if err != nil {
			return nil, fmt.Errorf("read data: %w", err)
		}
		defer file.Close()
		in = file
	}
	data, err := io.ReadAll(io.LimitReader(in, event.MaxDataBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read data: %w", err)
	}
	if len(data) > event.MaxDataBytes {
		// The rest is counted and not kept.
		rest, err := io.Copy(io.Discard, in)
		if err != nil {
			return nil, fmt.Errorf("read data: %w", err)
		}
		return nil, event.Errorf(event.CodeTooLarge, "event data has %d bytes, the maximum is %d", int64(len(data))+rest, event.MaxDataBytes)
	}
	return data, nil
}
