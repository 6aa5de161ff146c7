package api

import "google.golang.org/protobuf/encoding/protowire"

// maxDeliveredBytes bounds a frame of several deliveries. It is the default limit of gRPC's clients.
const maxDeliveredBytes = 4 << 20

// sendInParts sends a message of repeated fields as frames that a client accepts. It splits no field.
func sendInParts(message []byte, send func([]byte) error) error {
	for end := 0; len(message) > maxDeliveredBytes && end < len(message); {
		_, _, n := protowire.ConsumeField(message[end:])
		if n < 0 {
			return protowire.ParseError(n)
		}
		if end > 0 && end+n > maxDeliveredBytes {
			if err := send(message[:end]); err != nil {
				return err
			}
			message, end = message[end:], 0
		}
		end += n
	}
	return send(message)
}
