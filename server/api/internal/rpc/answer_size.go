package rpc

import (
	"math"
	"net/http"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	intwire "github.com/edri-io/edri/internal/format/wire"
)

const (
	// maxPartBytes bounds a frame of several deliveries or results. It is the default limit of gRPC's clients.
	maxPartBytes = 4 << 20
	// A page of a list ends once it has FullPageBytes.
	FullPageBytes = 8 << 20
)

// SendInParts sends a message of repeated fields as frames that a client accepts. It splits no field.
func SendInParts(message []byte, send func([]byte) error) error {
	for {
		frame, rest := intwire.Cut(message, maxPartBytes)
		if err := send(frame); err != nil || len(rest) == 0 {
			return err
		}
		message = rest
	}
}

// AnswerLimit is the size of the largest answer that a caller accepts. All unary answers are held to it, and
// so are the results on streams that have no smaller bound: those of commits and of calls.
type AnswerLimit int

const (
	NoAnswerLimit AnswerLimit = math.MaxInt
	// framingBytes is room for the tags, lengths and id around an item or a result.
	framingBytes = 32
)

// AnswerLimitOf returns the limit that a request names, or NoAnswerLimit.
func AnswerLimitOf(header http.Header) (AnswerLimit, error) {
	text := header.Get(intwire.AnswerLimitHeader)
	if text == "" {
		return NoAnswerLimit, nil
	}
	limit, err := strconv.Atoi(text)
	if err != nil || limit < maxPartBytes {
		return 0, event.Errorf(event.CodeInvalid, "header %s %.40q: must be a number of at least %d", intwire.AnswerLimitHeader, text, maxPartBytes)
	}
	return AnswerLimit(limit), nil
}

// Fit shortens a response that is a list, and refuses any other that is too large.
func (l AnswerLimit) Fit(response any, changes bool) error {
	if l == NoAnswerLimit {
		return nil
	}
	size := sizeOf(response)
	if excess := size + framingBytes - int(l); excess > 0 {
		switch r := response.(type) { // the next page of these lists begins after the last name
		case *edriv1.ListStreamsResponse:
			shorten(&r.Streams, &r.More, excess)
		case *edriv1.ListSubscriptionsResponse:
			shorten(&r.Subscriptions, &r.More, excess)
		case *edriv1.ListTypesResponse:
			shorten(&r.Types, &r.More, excess)
		}
		size = sizeOf(response)
	}
	if l.takes(size) {
		return nil
	}
	return l.refusal(size, changes)
}

func (l AnswerLimit) takes(size int) bool { return size+framingBytes <= int(l) }

// refusal stands for an oversized answer. After a change its code is outcome_unknown, because too_large says that
// the call had no effect. Size and Max tell the client that a repeat gets the same answer.
func (l AnswerLimit) refusal(size int, changes bool) *event.Error {
	err := event.Errorf(event.CodeTooLarge, "the answer has %d bytes, and the caller accepts %d", size, l)
	if changes {
		err = event.Errorf(event.CodeOutcomeUnknown, "%v; the call took effect, so do not repeat it", err)
	} else {
		err.Message += "; the call changed nothing, so ask for less"
	}
	err.Size, err.Max = int64(size), int64(l)
	return err
}

// FitResult returns a commit's encoded result, or a short one if it is too large.
func (l AnswerLimit) FitResult(result []byte, id CommitID) []byte {
	if l.takes(len(result)) {
		return result
	}
	short, _ := proto.Marshal(&edriv1.CommitResult{ // fails only for a text that is not UTF-8
		Session: id.Session, Sequence: id.Sequence,
		Error: &edriv1.Error{Code: string(event.CodeOutcomeUnknown), Message: l.refusal(len(result), true).Message},
	})
	return short
}

// shorten drops the last items of a list until it has lost excess bytes. The first item stays.
func shorten[M proto.Message](list *[]M, more *bool, excess int) {
	for last := len(*list) - 1; excess > 0 && last > 0; last-- {
		excess -= proto.Size((*list)[last])
		*list, *more = (*list)[:last], true
	}
}

func sizeOf(response any) int {
	if m, ok := response.(proto.Message); ok {
		return proto.Size(m)
	}
	encoded, _ := wire.Binary{}.Marshal(response) // a frame, which is not copied
	return len(encoded)
}

// CommitID names a commit in the result of a refusal, which the node does not encode.
type CommitID struct {
	Session, Sequence uint64
	Size              int
}
