package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/managers"
)

const (
	wayAppend       = "append"
	wayUnregistered = "unregistered type, 256 B"
	wayRegistered   = "registered type, 256 B"
	wayCall         = "call"
	wayUnrecorded   = "unrecorded call"
	wayHTTP         = "request over HTTP"
	wayPage         = "cached page"
	wayStatic       = "static file"
	wayFloor        = "net/http"

	typedEventBytes = 256
)

// gatewayWay is a way that Gateway measures, and the name of its floor.
type gatewayWay struct {
	name, floor string
	open        opener
}

// opener prepares one measurement with k clients. done releases its resources.
type opener func(k int) (do operation, done func(), err error)

// Gateway measures typed appends, requests, pages and event streams beside their floors. The gateway,
// the handlers and the clients run in this process, except for the clients of event streams. The error is
// for failures that prevent measuring. The events and the event type set edri-bench stay in the cluster.
func Gateway(ctx context.Context, cfg GatewayConfig) (report GatewayReport, err error) {
	cfg, err = cfg.normalize()
	if err != nil {
		return report, fmt.Errorf("check benchmark settings: %w", err)
	}
	c, err := client.New(cfg.Cluster)
	if err != nil {
		return report, fmt.Errorf("open client: %w", err)
	}
	defer c.Close()
	dir, err := os.MkdirTemp("", "edri-bench-*")
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s := site{c, dir}
	if err := s.install(ctx); err != nil {
		return report, fmt.Errorf("install a site: %w", err)
	}
	report.Rounds = cfg.Rounds
	if cfg.SSEClients > 0 { // first, while the heap has no gaps that could hide their memory
		if report.SSE, err = measureSSE(ctx, cfg, s); err != nil {
			return report, fmt.Errorf("measure %d SSE clients: %w", cfg.SSEClients, err)
		}
	}
	stop, err := answer(ctx, c, cfg)
	if err != nil {
		return report, err
	}
	defer stop()
	for _, k := range cfg.Clients {
		ways, err := measureWays(ctx, cfg, k, s.ways())
		if err != nil {
			return report, err
		}
		report.Ways = append(report.Ways, GatewayWays{k, ways})
	}
	return report, nil
}

// answer handles both requests until stop is called.
func answer(ctx context.Context, c *client.Client, cfg GatewayConfig) (stop func(), err error) {
	m, err := managers.New("edri-bench", managers.Config{Concurrency: 256, Logger: cfg.Cluster.Logger})
	if err != nil {
		return nil, err
	}
	for _, typ := range []string{"bench.recorded", "bench.unrecorded"} {
		managers.Handle(m, typ, func(context.Context, struct{}) (e managers.Effects, err error) {
			e.Respond("yes")
			return e, nil
		})
	}
	running, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := m.Run(running, c); err != nil {
			cfg.Progress(fmt.Sprintf("the handlers ended: %v", err))
		}
	}()
	stop = func() { cancel(); <-ended }
	for deadline := time.Now().Add(cfg.Cluster.GiveUpAfter); ; timing.Sleep(ctx, errorPause) {
		_, err := c.Call(ctx, "", event.Event{Source: "/bench", Type: "bench.unrecorded"}, client.CallOptions{})
		if err == nil {
			return stop, nil
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			stop()
			return nil, fmt.Errorf("wait for the handlers: %w", err)
		}
	}
}

// ways lists each way after its floor.
func (s site) ways() []gatewayWay {
	return []gatewayWay{
		{wayUnregistered, "", s.appends("bench.unregistered", typedEventBytes)},
		{wayRegistered, wayUnregistered, s.appends("bench.registered", typedEventBytes)},
		{wayAppend, "", always(func(ctx context.Context, _, _ int) error {
			_, err := s.client.Append(ctx, "bench", event.ExpectAny, event.Event{Source: "/bench", Type: "bench.append"})
			return err
		})},
		{wayCall, wayAppend, s.calls("bench.recorded")},
		{wayUnrecorded, wayCall, s.calls("bench.unrecorded")},
		{wayHTTP, wayCall, overHTTP(s.serve, "POST", "/recorded")},
		{wayFloor, "", overHTTP(serveFloor, "GET", "/floor")},
		{wayPage, wayFloor, overHTTP(s.serve, "GET", "/page")},
		{wayStatic, wayFloor, overHTTP(s.serve, "GET", "/assets/file.txt")},
	}
}

func always(do operation) opener {
	return func(int) (operation, func(), error) { return do, func() {}, nil }
}

func (s site) appends(typ string, eventBytes int) opener {
	l := newLoad(eventBytes)
	l.client, l.eventType = s.client, typ
	return func(k int) (operation, func(), error) { return l.operation(k), func() {}, nil }
}

func (s site) calls(typ string) opener {
	return always(func(ctx context.Context, _, _ int) error {
		_, err := s.client.Call(ctx, "", event.Event{Source: "/bench", Type: typ}, client.CallOptions{})
		return err
	})
}

// overHTTP starts a server for each measurement. A gateway that has cached a page follows the journal,
// and would slow down the floors.
func overHTTP(serve func() (address string, stop func(), err error), method, path string) opener {
	header := http.Header{"Accept": {"text/html"}} // only browsers get cached pages
	return func(k int) (operation, func(), error) {
		address, stop, err := serve()
		url, browser := "http://"+address+path, &http.Transport{MaxIdleConnsPerHost: k, DisableCompression: true}
		return func(ctx context.Context, _, _ int) error {
			r, err := http.NewRequestWithContext(ctx, method, url, nil)
			if err != nil {
				return err
			}
			r.Header = header
			answer, err := browser.RoundTrip(r)
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			if answer.StatusCode != http.StatusOK {
				return fmt.Errorf("%s %s: %s", method, path, answer.Status)
			}
			_, err = io.Copy(io.Discard, answer.Body)
			return err
		}, stop, err
	}
}

// measureWays measures all ways in turn.
func measureWays(ctx context.Context, cfg GatewayConfig, k int, ways []gatewayWay) ([]GatewayWay, error) {
	report := make([]GatewayWay, len(ways))
	figures, rates, times := make([][]Figure, len(ways)), make([][]float64, len(ways)), make([][]float64, len(ways))
	for round := range cfg.Rounds {
		byName := map[string]Figure{}
		for i, way := range ways {
			do, done, err := way.open(k)
			if err != nil {
				return nil, fmt.Errorf("prepare %s: %w", way.name, err)
			}
			o := closedLoop(ctx, k, cfg.Warmup, cfg.Duration, do)
			done()
			if err := context.Cause(ctx); err != nil {
				return nil, fmt.Errorf("measure %d clients: %w", k, err)
			}
			if o.answered == 0 && o.firstError != nil {
				return nil, fmt.Errorf("measure %s of %d clients: nothing was answered: %w", way.name, k, o.firstError)
			}
			report[i].Errors += o.errors
			byName[way.name] = o.figure
			figures[i] = append(figures[i], o.figure)
			if floor := byName[way.floor]; floor.PerSecond > 0 && floor.P50 > 0 {
				rates[i] = append(rates[i], o.figure.PerSecond/floor.PerSecond)
				times[i] = append(times[i], float64(o.figure.P50)/float64(floor.P50))
			}
			cfg.Progress(fmt.Sprintf("round %d/%d, %d clients, %s: %.0f/s, p50 %s", round+1, cfg.Rounds, k, way.name, o.figure.PerSecond, short(o.figure.P50)))
		}
	}
	for i, way := range ways {
		report[i].Name, report[i].Floor, report[i].Figure = way.name, way.floor, medianFigure(figures[i])
		report[i].Rate, report[i].Time = median(rates[i]), median(times[i])
	}
	return report, nil
}
