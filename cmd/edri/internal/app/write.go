package app

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

// WriteDeleted says that a thing of a kind, such as a bucket, is deleted.
func (a *App) WriteDeleted(kind, name string) error {
	return a.WriteDone(struct {
		Name string `json:"name"`
	}{name}, "%s %s is deleted", kind, explain.Printable(name))
}

// WriteJSON writes one value: indented as json, on one line as jsonl. A slice has a line for each
// element in jsonl.
func (a *App) WriteJSON(v any) error {
	_, encoded := v.(json.RawMessage)
	if list := reflect.ValueOf(v); a.Output == output.JSONL && list.Kind() == reflect.Slice && !encoded {
		for i := range list.Len() {
			if err := a.WriteJSON(list.Index(i).Interface()); err != nil {
				return err
			}
		}
		return nil
	}
	encoder := json.NewEncoder(a.Stdout)
	encoder.SetEscapeHTML(false)
	if a.Output == output.JSON {
		encoder.SetIndent("", "  ")
	}
	return output.WrapWrite(encoder.Encode(v))
}

// WriteDone writes the result of a command: a line of text for people, or the value as JSON.
func (a *App) WriteDone(value any, format string, args ...any) error {
	if a.Output != output.Text {
		return a.WriteJSON(value)
	}
	_, err := fmt.Fprintf(a.Stdout, format+"\n", args...)
	return output.WrapWrite(err)
}

// Note writes a line for people to standard error.
func (a *App) Note(line string) { fmt.Fprintln(a.Stderr, line) }
