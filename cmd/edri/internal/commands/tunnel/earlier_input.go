package tunnel

import (
	"bytes"
	"context"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema"
)

// earlierInput compares a command's input with the input that earlier commands have sent with the same key. The
// command's input must begin with all of the earlier input, and only the rest is sent.
type earlierInput struct {
	messages [][]byte // the stored messages that the command's input has not repeated yet
	unknown  bool     // the tunnel has input that the command cannot read
	lines    bool     // the input is compared message by message, and not as a stream of bytes
}

var (
	errOtherInput = event.Errorf(event.CodeIDConflict, "the tunnel with this key already has other input; "+
		"use a new --key, or reconnect without input (</dev/null)")
	errUnknownInput = event.Errorf(event.CodeIDConflict, "the tunnel with this key already has input, which is not stored or which you may not read; "+
		"use a new --key, or reconnect without input (</dev/null)")
)

func readEarlierInput(ctx context.Context, c *client.Client, t *callerTunnel, lines bool) (*earlierInput, error) {
	sent, _ := t.Flush() // the output tells how the tunnel has failed
	earlier := &earlierInput{lines: lines, unknown: sent > 0}
	if !t.Kept() {
		return earlier, nil
	}
	query := client.Query{Stream: event.TunnelStreamPrefix + t.ID().String() + "/in", Consistency: client.Linearizable}
	var stored uint64
	for e, err := range c.Read(ctx, query) {
		if code := event.CodeOf(err); code == event.CodeDenied || code == event.CodeNotFound {
			break
		}
		if err != nil {
			return nil, err
		}
		stored++
		if e.Type == "edri.tunnel.message" {
			earlier.messages = append(earlier.messages, bytes.Clone(e.Data))
		}
	}
	earlier.unknown = stored < sent
	return earlier, nil
}

// skip returns the part of a message that the tunnel does not have yet. The second result is false if there is none.
func (e *earlierInput) skip(m schema.Message) (_ schema.Message, isNew bool, _ error) {
	if e.unknown {
		return m, false, errUnknownInput
	}
	for len(e.messages) > 0 {
		stored := e.messages[0]
		n := min(len(stored), len(m.Data))
		if !bytes.Equal(stored[:n], m.Data[:n]) || e.lines && len(stored) != len(m.Data) {
			return m, false, errOtherInput
		}
		e.messages[0] = stored[n:]
		if n == len(stored) {
			e.messages = e.messages[1:]
		}
		m.Data = m.Data[n:]
		if len(m.Data) == 0 {
			return m, false, nil
		}
	}
	return m, true, nil
}
