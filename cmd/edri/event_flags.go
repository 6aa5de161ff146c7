package main

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/event"
)

// defaultSource names where events come from that a person makes by hand.
const defaultSource = "/edri/cli"

// eventFlags are the flags that make up an event.
type eventFlags struct {
	event      event.Event
	stream     string
	data       string
	dataFile   string
	extensions []string
	correlate  string
	hasData    bool // --data was given; the command sets it
}

func (f *eventFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.event.Type, "type", "", "type of the event (required)")
	flags.StringVar(&f.stream, "stream", "", "stream to append to; default the subject, or the source if there is no subject")
	flags.StringVar(&f.event.Subject, "subject", "", "the thing that the event is about, such as order/1")
	flags.StringVar(&f.event.Source, "source", defaultSource, "URI reference that identifies the event's producer")
	flags.StringVar(&f.event.ID, "id", "", "id of the event, unique within its source; default a new UUID")
	flags.StringVar(&f.data, "data", "", "the event's data")
	flags.StringVar(&f.dataFile, "data-file", "", "file with the event's data; - for standard input")
	flags.StringVar(&f.event.DataContentType, "content-type", "", "media type of the data; default application/json if it is JSON, else text/plain")
	flags.StringVar(&f.correlate, "correlation", "", "correlation id")
	flags.StringArrayVar(&f.extensions, "extension", nil, "extension attribute as NAME=VALUE; may be repeated")
	cmd.MarkFlagsMutuallyExclusive("data", "data-file")
}

// eventFrom builds the event that the flags describe.
func (a *app) eventFrom(f eventFlags) (event.Event, error) {
	e := f.event
	if e.Type == "" {
		return e, usagef("--type is required")
	}
	if e.ID == "" {
		id, err := uuid.NewV7()
		if err != nil {
			return e, fmt.Errorf("make an id: %w", err)
		}
		e.ID = id.String()
	}
	e.Extensions = map[string]event.Value{}
	err := f.addExtensions(&e)
	if err != nil {
		return e, err
	}
	data, err := a.readData(f)
	if err != nil {
		return e, err
	}
	e.Data, e.DataContentType, err = typedData(data, e.DataContentType)
	return e, err
}

// addExtensions sets the further attributes that the flags give.
func (f *eventFlags) addExtensions(e *event.Event) error {
	for _, x := range f.extensions {
		name, value, ok := strings.Cut(x, "=")
		if !ok || name == "" {
			return usagef("--extension %q: must be NAME=VALUE", x)
		}
		e.Extensions[name] = event.String(value)
	}
	if f.correlate != "" {
		e.Extensions[event.AttrCorrelation] = event.String(f.correlate)
	}
	return nil
}

func (a *app) readData(f eventFlags) ([]byte, error) {
	if f.dataFile == "" {
		if !f.hasData {
			return nil, nil
		}
		if f.event.DataContentType == "" && namesInput(f.data) {
			return nil, usagef("--data %s: this flag does not read files; use --data-file %s, or add --content-type text/plain to send this text", f.data, strings.TrimPrefix(f.data, "@"))
		}
		return []byte(f.data), nil
	}
	in := a.stdin
	if f.dataFile != "-" {
		file, err := os.Open(f.dataFile)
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
