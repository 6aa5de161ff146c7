package api

import "github.com/edri-io/edri/internal/format/wire"

const (
	// maxPartBytes bounds a frame of several deliveries or results. It is the default limit of gRPC's clients.
	maxPartBytes = 4 << 20
	// A page of a list ends once it has fullPageBytes. Go clients before 0.6.0 accept twice as much.
	fullPageBytes = 8 << 20
)

// sendInParts sends a message of repeated fields as frames that a client accepts. It splits no field.
func sendInParts(message []byte, send func([]byte) error) error {
	for {
		frame, rest := wire.Cut(message, maxPartBytes)
		if err := send(frame); err != nil || len(rest) == 0 {
			return err
		}
		message = rest
	}
}
