package traces

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"
)

// retryInfo is a google.rpc.RetryInfo with a delay of 1.5 s.
var retryInfo = &anypb.Any{TypeUrl: "type.googleapis.com/google.rpc.RetryInfo", Value: []byte{0x0a, 8, 0x08, 1, 0x10, 0x80, 0xca, 0xb5, 0xee, 0x01}}

func TestTheRetryableCodesOfGRPCAreRetriedAfterTheCollectorsDelay(t *testing.T) {
	t.Parallel()
	type answer struct {
		code   connect.Code
		delays bool
	}
	for first, retried := range map[answer]bool{
		{connect.CodeResourceExhausted, true}: true, {connect.CodeResourceExhausted, false}: false, {connect.CodeUnavailable, true}: true,
		{connect.CodeCanceled, false}: true, {connect.CodeDeadlineExceeded, false}: true, {connect.CodeAborted, false}: true,
		{connect.CodeOutOfRange, false}: true, {connect.CodeDataLoss, false}: true, {connect.CodeInvalidArgument, true}: false,
	} {
		t.Run(first.code.String(), func(t *testing.T) {
			t.Parallel()
			calls := make(chan time.Time, 2)
			s := httptest.NewUnstartedServer(connect.NewUnaryHandlerSimple("/", func(context.Context, *otlp.TracesData) (*emptypb.Empty, error) {
				calls <- time.Now()
				if len(calls) > 1 {
					return &emptypb.Empty{}, nil
				}
				err := connect.NewError(first.code, nil)
				if first.delays {
					detail, _ := connect.NewErrorDetail(retryInfo) // an Any is taken as it is
					err.AddDetail(detail)
				}
				return nil, err
			}))
			s.Config.Protocols = new(http.Protocols)
			s.Config.Protocols.SetUnencryptedHTTP2(true)
			s.Start()
			defer s.Close()
			if err := upload(t, "_PROTOCOL=grpc _ENDPOINT="+s.URL); (err == nil) != retried {
				t.Fatalf("got %v after %d calls; want a retry: %v", err, len(calls), retried)
			}
			if refused := <-calls; retried && first.delays {
				if waited := (<-calls).Sub(refused); waited < 1500*time.Millisecond {
					t.Errorf("the retry came after %v, want 1.5s", waited)
				}
			}
		})
	}
}

// throttling asks for a minute's delay in its first answer.
type throttling struct{ calls int }

func (c *throttling) RoundTrip(*http.Request) (*http.Response, error) {
	c.calls++
	if c.calls > 1 {
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}
	return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"60"}}, Body: http.NoBody}, nil
}

func TestADelayOfTheCollectorMayExceedTheTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, err := readSettings(environment("_ENDPOINT=http://127.0.0.1:1"))
		if err != nil {
			t.Fatal(err)
		}
		u, began := newUploader(s), time.Now()
		u.http.Transport = &throttling{}
		if err := u.UploadTraces(t.Context(), nil); err != nil || time.Since(began) != time.Minute {
			t.Errorf("got %v after %v, want success after a minute", err, time.Since(began))
		}
	})
}
