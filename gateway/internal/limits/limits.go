package limits

import (
	"time"

	"github.com/edri-io/edri/event"
)

// Limits of a request.
const (
	MaxHeader  = 64 << 10
	HeaderTime = 5 * time.Second // to receive the headers
	MaxBody    = event.MaxDataBytes
	BodyTime   = 30 * time.Second // to receive the body
	AnswerTime = 30 * time.Second // to answer
	SendTime   = 2 * time.Minute  // from the headers of the request to the end of the answer
	IdleTime   = 2 * time.Minute  // between two requests
	// MinCompressed is the size from which an answer is compressed.
	MinCompressed = 1 << 10
)

// PaceBytes of an upload must arrive within each BodyTime.
const PaceBytes = 32 << 10
