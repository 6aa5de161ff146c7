package payload

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
)

// maxInput is more than any commit may have.
const maxInput = 8 << 20

// ReadInput reads a file, or standard input for a dash. name is the input's name in errors.
func ReadInput(a *app.App, name, path string) ([]byte, error) {
	in := a.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		defer file.Close()
		in = file
	}
	b, err := io.ReadAll(io.LimitReader(in, maxInput+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if len(b) > maxInput {
		return nil, event.TooLarge(name+" in bytes", int64(len(b)), maxInput)
	}
	return b, nil
}

// NamesInput reports whether a text names input as for curl and --input: a dash, or @ and a
// file that is there.
func NamesInput(text string) bool {
	name, ok := strings.CutPrefix(text, "@")
	if !ok {
		return text == "-"
	}
	_, err := os.Stat(name)
	return name != "" && err == nil
}

// TypedData returns the data of an event or a value with its content type: the declared one,
// else the type that the data looks like. Broken JSON is refused: stored as text, it would
// fail only when somebody reads it.
func TypedData(data []byte, declared string) ([]byte, string, error) {
	text := textfile.Unmark(data)
	switch {
	case data == nil:
		return nil, declared, nil
	case declared != "":
		if event.CheckData(declared, data) != nil {
			data = text
		}
		if err := event.CheckData(declared, data); err != nil {
			return nil, "", &cli.UsageError{Err: err}
		}
		if IsJSON(declared) {
			return data, declared, checkUnicode(data)
		}
		return data, declared, nil
	case json.Valid(text):
		return text, "application/json", checkUnicode(text)
	case isMeantAsJSON(text):
		return nil, "", cli.Usagef("the data looks like JSON but is invalid: %s; correct it, or give its type, such as --content-type text/plain", WhyNotJSON(text))
	case utf8.Valid(text):
		return text, "text/plain", nil
	}
	return data, "application/octet-stream", nil
}

// checkUnicode refuses JSON in another encoding, such as Latin-1: readers would take its
// letters for others.
func checkUnicode(text []byte) error {
	if refused, ok := errors.AsType[*event.Error](event.CheckJSONText(text)); ok {
		return cli.Usagef("%s; save it as UTF-8", refused.Message)
	}
	return nil
}

// isMeantAsJSON reports whether text begins with an object or an array of objects. Other
// brackets are common in text, as in "[INFO] started".
func isMeantAsJSON(text []byte) bool {
	text = bytes.TrimSpace(text)
	if array, ok := bytes.CutPrefix(text, []byte("[")); ok {
		text = bytes.TrimSpace(array)
	}
	return bytes.HasPrefix(text, []byte("{"))
}

// WhyNotJSON describes the mistake, and where it is.
func WhyNotJSON(text []byte) string {
	var value json.RawMessage
	err := json.Unmarshal(text, &value)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Sprintf("%v, at byte %d", err, syntax.Offset)
	}
	return fmt.Sprint(err)
}

// IsJSON reports whether a content type is application/json or ends in +json.
func IsJSON(contentType string) bool {
	t, _, err := mime.ParseMediaType(contentType)
	return err == nil && (t == "application/json" || strings.HasSuffix(t, "+json"))
}

// JSONFrom returns the JSON that a flag stands for: itself, the content of a file with @, or
// standard input with a dash.
func JSONFrom(a *app.App, flag, text string) ([]byte, error) {
	b := []byte(text)
	var err error
	switch name, isFile := strings.CutPrefix(text, "@"); {
	case text == "":
		return nil, nil
	case text == "-":
		b, err = ReadInput(a, "--"+flag, text)
	case isFile:
		b, err = ReadInput(a, "--"+flag, name)
	}
	if b = textfile.Unmark(b); err == nil && !json.Valid(b) {
		err = cli.Usagef("--%s: invalid JSON: %s; a string needs double quotes, as in '\"text\"'", flag, WhyNotJSON(b))
	}
	if err == nil {
		err = checkUnicode(b)
	}
	return b, err
}
