package explain

import (
	"fmt"

	"github.com/edri-io/edri/client"
)

// TunnelKind is "kept" or "live".
func TunnelKind(t client.TunnelInfo) string {
	if t.Kept {
		return "kept"
	}
	return "live"
}

// DirectionText says how much one end of a kept tunnel has written.
func DirectionText(d client.TunnelDirection) string {
	text := fmt.Sprintf("%d frames, %d bytes", d.Frames, d.Bytes)
	if d.Closed {
		text += ", closed"
	}
	return text
}
