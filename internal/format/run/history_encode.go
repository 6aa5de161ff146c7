package run

import (
	"encoding/json"
	"strconv"
	"time"
	"unicode/utf8"
)

// The most frequent records have hand-written encoders, which are three times as fast as encoding/json.
// history_encode_test.go checks that the output is the same.

func AppendSeq(b []byte, seq uint64) []byte {
	b = append(b, `{"seq":`...)
	b = strconv.AppendUint(b, seq, 10)
	return append(b, '}')
}

func AppendTimer(b []byte, seq uint64, d time.Duration) []byte {
	b = append(b, `{"seq":`...)
	b = strconv.AppendUint(b, seq, 10)
	b = append(b, `,"for":"`...)
	b = append(b, d.String()...)
	return append(b, `"}`...)
}

// AppendStep appends a StepRecord whose Result and Heartbeat are compact JSON.
func AppendStep(b []byte, r *StepRecord) []byte {
	if b == nil {
		b = make([]byte, 0, 112+len(r.Name)+len(r.Result)+len(r.Heartbeat))
	}
	b = append(b, `{"seq":`...)
	b = strconv.AppendUint(b, r.Seq, 10)
	b = append(b, `,"name":`...)
	b = appendText(b, r.Name)
	b = append(b, `,"attempt":`...)
	b = strconv.AppendInt(b, int64(r.Attempt), 10)
	b = append(b, `,"started":"`...)
	b = r.Started.UTC().AppendFormat(b, time.RFC3339Nano)
	b = append(b, '"')
	if len(r.Input) > 0 {
		b = append(b, `,"input":`...)
		b = append(b, r.Input...)
	}
	if r.InputBytes > 0 {
		b = append(b, `,"input_bytes":`...)
		b = strconv.AppendInt(b, int64(r.InputBytes), 10)
	}
	if len(r.Result) > 0 {
		b = append(b, `,"result":`...)
		b = append(b, r.Result...)
	}
	if r.Error != nil {
		b = append(b, `,"error":`...)
		b = append(b, MustMarshal(r.Error)...)
	}
	if r.RetryIn != "" {
		b = append(b, `,"retry_in":`...)
		b = appendText(b, r.RetryIn)
	}
	if r.Blocks {
		b = append(b, `,"blocks":true`...)
	}
	if len(r.Heartbeat) > 0 {
		b = append(b, `,"heartbeat":`...)
		b = append(b, r.Heartbeat...)
	}
	if r.Asked != 0 {
		b = append(b, `,"asked":`...)
		b = strconv.AppendUint(b, r.Asked, 10)
	}
	if r.Stack != "" {
		b = append(b, `,"stack":`...)
		b = appendText(b, r.Stack)
	}
	if r.Suspect != "" {
		b = append(b, `,"suspect":`...)
		b = appendText(b, r.Suspect)
	}
	if r.Compensation {
		b = append(b, `,"compensation":true`...)
	}
	return append(b, '}')
}

// appendText appends a string as encoding/json does.
func appendText(b []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c >= utf8.RuneSelf || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' || c == 0x7f {
			data, _ := json.Marshal(s)
			return append(b, data...)
		}
	}
	b = append(b, '"')
	b = append(b, s...)
	return append(b, '"')
}
