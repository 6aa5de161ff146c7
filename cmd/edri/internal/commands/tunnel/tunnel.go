package tunnel

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema"
)

// Command returns the command `edri tunnel`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "tunnel", Short: "Open and serve tunnels, which carry a conversation with one handler"}
	a.Group(cmd)
	cmd.AddCommand(openCommand(a), serveCommand(a), listCommand(a), showCommand(a), closeCommand(a))
	return cmd
}

// tunnelID reads the argument that names a tunnel.
func tunnelID(text string) (event.Position, error) {
	id, err := strconv.ParseUint(text, 10, 63)
	if err != nil || id == 0 {
		return 0, cli.Usagef("tunnel %q: must be a number; 'edri tunnel ls' lists the tunnels", text)
	}
	return event.Position(id), nil
}

const linesUsage = "send each line as a message, as JSON if it is JSON, and write each message as a line"

// plain returns the bytes of a message for a pipe. JSON gets a newline, so that a reader can tell
// messages apart. A file's description is no part of its content.
func plain(m schema.Message, lines bool) []byte {
	switch {
	case m.Kind == schema.MessageFile:
		return nil
	case m.Kind == schema.MessageJSON:
		var line bytes.Buffer
		if json.Compact(&line, m.Data) == nil {
			return append(line.Bytes(), '\n')
		}
	case !lines:
		return m.Data
	}
	return append(bytes.Clone(m.Data), '\n')
}

// lineMessage returns the message for a line without its end.
func lineMessage(line []byte) schema.Message {
	m := schema.Message{Kind: schema.MessageText, Data: bytes.Clone(line)}
	switch {
	case !utf8.Valid(line):
		m.Kind = schema.MessageBytes
	case json.Valid(line):
		m.Kind = schema.MessageJSON
	}
	return m
}

// sendLines sends each whole line of r as a message. It returns the text after the last newline: only
// the caller knows whether that text is complete.
func sendLines(r io.Reader, send func(schema.Message) error) (rest []byte, err error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, event.MaxDataBytes+len("\r\n"))
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if atEOF && bytes.IndexByte(data, '\n') < 0 {
			rest = data
			return 0, nil, nil
		}
		return bufio.ScanLines(data, false)
	})
	for lines.Scan() {
		if err := send(lineMessage(lines.Bytes())); err != nil {
			return nil, err
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return nil, event.Errorf(event.CodeTooLarge, "a line has more than %d bytes, the maximum of a message; leave out --lines", event.MaxDataBytes)
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("read lines: %w", err)
	}
	return rest, nil
}
