package traces

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/edri-io/edri/internal/base/timing"
)

const (
	firstRetry     = 500 * time.Millisecond
	maxAnswerBytes = 64 << 10
	// longestUpload bounds the time for a batch, with the delays that the collector asks for.
	longestUpload = 5 * time.Minute
)

// uploader sends batches to the collector. OpenTelemetry's own uploaders link gRPC's library, even for HTTP.
// TracesData has the same encoding as ExportTraceServiceRequest, whose package would link it too.
type uploader struct {
	*settings
	http *http.Client
	grpc *connect.Client[otlp.TracesData, emptypb.Empty] // nil: the protocol is HTTP
}

var _ otlptrace.Client = (*uploader)(nil)

// temporary is a failure after which the batch is sent again.
type temporary struct {
	error
	after time.Duration // as the collector asks; 0: it does not say
}

func newUploader(s *settings) *uploader {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: s.tls, IdleConnTimeout: time.Minute}
	u := &uploader{settings: s, http: &http.Client{
		Transport: transport,
		// Headers with secrets go to no other address.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if s.protocol == protocolGRPC {
		transport.Protocols = new(http.Protocols)
		transport.Protocols.SetHTTP2(true)
		transport.Protocols.SetUnencryptedHTTP2(true)
		transport.HTTP2 = &http.HTTP2Config{SendPingTimeout: 30 * time.Second} // finds a dead connection
		options := []connect.ClientOption{connect.WithGRPC(), connect.WithReadMaxBytes(maxAnswerBytes)}
		if s.gzip {
			options = append(options, connect.WithSendGzip())
		}
		u.grpc = connect.NewClient[otlp.TracesData, emptypb.Empty](u.http, s.url.String(), options...)
	}
	return u
}

// Start implements otlptrace.Client.
func (u *uploader) Start(context.Context) error { return nil }

// Stop implements otlptrace.Client.
func (u *uploader) Stop(context.Context) error {
	u.http.CloseIdleConnections()
	return nil
}

// UploadTraces implements otlptrace.Client. It retries until the timeout, which leaves out the delays that the collector
// asks for. ctx bounds these.
func (u *uploader) UploadTraces(ctx context.Context, batch []*otlp.ResourceSpans) error {
	send := u.post
	if u.grpc != nil {
		send = u.call
	}
	deadline, pauses := time.Now().Add(u.timeout), timing.Backoff{First: firstRetry, Max: u.timeout}
	for {
		attempt, cancel := context.WithDeadline(ctx, deadline)
		err := send(attempt, &otlp.TracesData{ResourceSpans: batch})
		cancel()
		if err == nil {
			return nil
		}
		if t, ok := err.(temporary); ok {
			deadline = deadline.Add(t.after)
			if pause := max(t.after, timing.Jitter(pauses.Next())); pause < time.Until(deadline) && timing.Sleep(ctx, pause) == nil {
				continue
			}
		}
		return fmt.Errorf("send spans to %s by %s: %w", u.url.Host, u.protocol, err)
	}
}

func (u *uploader) post(ctx context.Context, batch *otlp.TracesData) error {
	body, err := proto.Marshal(batch)
	if err != nil {
		return err
	}
	header := http.Header{"Content-Type": {"application/x-protobuf"}, "User-Agent": {"edri"}}
	maps.Copy(header, u.header)
	if u.gzip {
		header.Set("Content-Encoding", "gzip")
		body = compress(body)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, u.url.String(), bytes.NewReader(body))
	if err != nil {
		return withoutURL(err)
	}
	request.Header = header
	answer, err := u.http.Do(request)
	if err != nil {
		return temporary{error: withoutURL(err)}
	}
	defer answer.Body.Close()
	said, _ := io.ReadAll(io.LimitReader(answer.Body, maxAnswerBytes)) // if it breaks off, the status must do
	if answer.StatusCode/100 == 2 {
		return partialSuccess(said)
	}
	err = fmt.Errorf("the collector answered %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	switch answer.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		seconds, _ := strconv.ParseUint(answer.Header.Get("Retry-After"), 10, 16)
		return temporary{err, time.Duration(seconds) * time.Second}
	}
	return err
}

func (u *uploader) call(ctx context.Context, batch *otlp.TracesData) error {
	request := connect.NewRequest(batch)
	maps.Copy(request.Header(), u.header)
	answer, err := u.grpc.CallUnary(ctx, request)
	if err == nil {
		return partialSuccess(answer.Msg.ProtoReflect().GetUnknown())
	}
	delay, asked := retryDelay(err)
	switch connect.CodeOf(err) { // the codes that OTLP calls retryable
	case connect.CodeCanceled, connect.CodeDeadlineExceeded, connect.CodeAborted, connect.CodeOutOfRange, connect.CodeUnavailable, connect.CodeDataLoss:
		return temporary{withoutURL(err), delay}
	case connect.CodeResourceExhausted:
		if asked { // otherwise the batch may be too large for ever
			return temporary{withoutURL(err), delay}
		}
	}
	return withoutURL(err)
}

// retryDelay returns the delay that a collector asks for in a google.rpc.RetryInfo.
func retryDelay(err error) (delay time.Duration, asked bool) {
	failure, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return 0, false
	}
	for _, detail := range failure.Details() {
		if detail.Type() != "google.rpc.RetryInfo" {
			continue
		}
		var field wrapperspb.BytesValue // like a RetryInfo, it has only the field 1
		var duration durationpb.Duration
		if proto.Unmarshal(detail.Bytes(), &field) == nil && proto.Unmarshal(field.Value, &duration) == nil {
			return duration.AsDuration(), true
		}
	}
	return 0, false
}

func compress(body []byte) []byte {
	var compressed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&compressed, gzip.BestSpeed) // the level is valid
	_, _ = w.Write(body)                                     // a buffer never fails
	_ = w.Close()
	return compressed.Bytes()
}

// withoutURL drops the URL from an error, because its path or query may hold a secret.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}
