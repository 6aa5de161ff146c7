package push

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/cehttp"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/managers"
)

const (
	maxAnswerBytes = 4 << 20
	maxHeaderBytes = 256 << 10
	// quotedBytes is how much of a failing answer stands in the reason.
	quotedBytes = 200
	// maxRetryAfter bounds the wait that a receiver can ask for.
	maxRetryAfter = 24 * time.Hour
)

func newTransport(g *guard) *http.Transport {
	return &http.Transport{
		DialContext:            g.dialChecked,
		ForceAttemptHTTP2:      true,
		TLSHandshakeTimeout:    2 * dialTimeout,
		MaxIdleConnsPerHost:    maxConcurrency,
		IdleConnTimeout:        50 * time.Second, // before most proxies close the connection
		DisableCompression:     true,
		MaxResponseHeaderBytes: maxHeaderBytes,
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: 2 * dialTimeout, PingTimeout: dialTimeout, MaxReceiveBufferPerStream: 2 * smallAnswerBytes},
	}
}

// post sends an event and returns the effects in the answer. An error is a failed attempt; an outage is none.
func (m *Member) post(ctx context.Context, d *managers.Delivery) (managers.Effects, *outage, error) {
	var none managers.Effects
	secret, err := m.prepare()
	if err != nil {
		return none, &outage{why: err, local: true}, nil
	}
	// The transport tries another connection if the receiver has closed an idle one. The last try counts.
	// A request that the transport refuses to write is no outage: it asks for no connection.
	var connecting atomic.Bool
	request, err := m.newRequest(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { connecting.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { connecting.Store(false) },
	}), d, secret)
	if err != nil {
		return none, nil, err
	}
	answer, err := m.transport.RoundTrip(request)
	switch {
	case err != nil && connecting.Load():
		if ctx.Err() != nil {
			err = errors.New("timeout")
		}
		return none, &outage{why: fmt.Errorf("no connection to %s: %w", m.host, err)}, nil
	case err != nil:
		return none, nil, m.unanswered(ctx, err)
	}
	defer answer.Body.Close()
	switch status := answer.StatusCode; {
	case status == http.StatusGone:
		return none, &outage{why: ErrGone}, nil
	case m.isDown(status):
		why := fmt.Errorf("%s answered %d %s to the event at position %d", m.host, status, http.StatusText(status), d.Position)
		return none, &outage{why: why, until: time.Now().Add(retryAfter(answer.Header)), refused: d.Position}, nil
	case status/100 != 2:
		return none, nil, m.failure(answer, secret)
	}
	var body bytes.Buffer
	switch size, err := m.read(ctx, answer, &body); {
	case err != nil:
		return none, nil, m.unanswered(ctx, err)
	case size > maxAnswerBytes:
		return none, nil, fmt.Errorf("the answer of %s is larger than %s", m.host, event.FormatSize(maxAnswerBytes))
	}
	effects, err := effectsOf(d, answer.Header, body.Bytes())
	if err != nil {
		return none, nil, fmt.Errorf("the answer of %s: %w", m.host, err)
	}
	return effects, nil, nil
}

func (m *Member) newRequest(ctx context.Context, d *managers.Delivery, secret credentials) (*http.Request, error) {
	target := m.cfg.Subscription.Target
	id := []string{cehttp.EncodeHeader(d.EffectID())}
	now := strconv.FormatInt(time.Now().Unix(), 10)
	header := http.Header{
		"User-Agent": {"edri"}, "Accept-Encoding": {"identity"}, "Webhook-Id": id, "Idempotency-Key": id, "Webhook-Timestamp": {now},
	}
	body := d.Data
	if target.Binary {
		cehttp.EncodeBinary(header, &d.Recorded)
	} else {
		header["Content-Type"] = []string{cehttp.MediaEvent}
		body = d.Recorded.AppendJSON(make([]byte, 0, 512+len(d.Data)))
	}
	if len(secret.keys) > 0 {
		header["Webhook-Signature"] = []string{secret.keys.Sign(id[0], now, body)}
	}
	if trace := cmp.Or(spans.Current(ctx), spans.OfEvent(&d.Event)); !trace.IsZero() {
		header[spans.ParentHeader] = []string{trace.Parent}
		if trace.State != "" {
			header[spans.StateHeader] = []string{trace.State}
		}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, target.Push, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	maps.Copy(header, secret.header)
	request.Header = header
	return request, nil
}

// unanswered is the reason of a request that left, but whose answer did not come whole.
func (m *Member) unanswered(ctx context.Context, err error) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%s did not answer within the ack_wait of %v", m.host, m.cfg.Subscription.AckWait)
	}
	return fmt.Errorf("%s gave no valid answer: %w", m.host, err)
}

// failure is the reason of an answer that is no success, with the beginning of its text.
func (m *Member) failure(answer *http.Response, secret credentials) error {
	what := strings.TrimSpace(fmt.Sprintf("%s answered %d %s", m.host, answer.StatusCode, http.StatusText(answer.StatusCode)))
	if answer.StatusCode/100 == 3 {
		return fmt.Errorf("%s; redirects are not followed, so push to the final URL", what)
	}
	if answer.StatusCode < http.StatusOK { // its body is a connection, which no context ends
		return errors.New(what)
	}
	body, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10)) // the status says enough; a body read to its end keeps the connection
	body = secret.hide(body)
	if text := strings.Join(strings.Fields(string(body[:min(len(body), quotedBytes)])), " "); text != "" {
		return fmt.Errorf("%s: %q", what, text)
	}
	return errors.New(what)
}

// retryAfter returns the wait that an answer asks for, 0 if none. A date counts by the receiver's clock.
func retryAfter(header http.Header) time.Duration {
	text := header.Get("Retry-After")
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && seconds >= 0 {
		return time.Duration(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second))
	}
	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return min(max(until.Sub(now), 0), maxRetryAfter)
}
