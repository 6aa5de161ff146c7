package wire

import "google.golang.org/protobuf/encoding/protowire"

const (
	frameCalls     protowire.Number = 1 // CallFrame
	frameCancelled protowire.Number = 2

	callID      protowire.Number = 1 // NumberedCall and CallResult
	callRequest protowire.Number = 2
	callOutcome protowire.Number = 2
	callError   protowire.Number = 3

	frameCallResults protowire.Number = 1 // CallResultFrame
)

// Call is a decoded edri.v1.NumberedCall, or CallResult. Its byte slices alias the encoded message.
type Call struct {
	ID   uint64
	Body []byte // an encoded SendRequest, or RequestOutcome
	// Error is an encoded Error; nil: there is none.
	Error []byte
}

// AppendCall appends to a CallFrame a call with its encoded SendRequest.
func AppendCall(dst []byte, id uint64, request []byte) []byte {
	return appendCall(dst, frameCalls, id, callRequest, request)
}

// AppendCancelledCall appends to a CallFrame a call for which nobody waits.
func AppendCancelledCall(dst []byte, id uint64) []byte { return appendVarint(dst, frameCancelled, id) }

// AppendCallOutcome appends to a CallResultFrame the encoded RequestOutcome of a call.
func AppendCallOutcome(dst []byte, id uint64, outcome []byte) []byte {
	return appendCall(dst, frameCallResults, id, callOutcome, outcome)
}

// AppendCallError appends to a CallResultFrame the encoded Error of a call.
func AppendCallError(dst []byte, id uint64, err []byte) []byte {
	return appendCall(dst, frameCallResults, id, callError, err)
}

func appendCall(dst []byte, number protowire.Number, id uint64, part protowire.Number, body []byte) []byte {
	dst = protowire.AppendTag(dst, number, protowire.BytesType)
	dst = protowire.AppendVarint(dst, uint64(sizeVarint(callID, id)+sizeBytes(part, len(body))))
	dst = appendVarint(dst, callID, id)
	return AppendMessage(dst, part, body)
}

// SplitCalls returns the parts of an encoded CallFrame.
func SplitCalls(b []byte) (calls []Call, cancelled []uint64, err error) {
	f := Walk(b)
	for f.Next() {
		if m, ok := f.Bytes(frameCalls); ok {
			c, err := decodeCall(m)
			if err != nil {
				return nil, nil, err
			}
			calls = append(calls, c)
		} else if v, ok := f.Varint(frameCancelled); ok {
			cancelled = append(cancelled, v)
		}
	}
	return calls, cancelled, f.Err()
}

// SplitCallResults returns the results of an encoded CallResultFrame.
func SplitCallResults(b []byte) (results []Call, err error) {
	results, _, err = SplitCalls(b) // both have them in the same field
	return results, err
}

func decodeCall(b []byte) (c Call, err error) {
	f := Walk(b)
	for f.Next() {
		if v, ok := f.Varint(callID); ok {
			c.ID = v
		} else if m, ok := f.Bytes(callRequest); ok {
			c.Body = present(m)
		} else if m, ok := f.Bytes(callError); ok {
			c.Error = present(m)
		}
	}
	return c, f.Err()
}
