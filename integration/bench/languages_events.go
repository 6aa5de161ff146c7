package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/managers"
)

const (
	languageType = "bench.language"
	underWay     = 64
	// languageBytes is the size of an order with one item. The other languages make orders of the same form.
	languageBytes = 128
)

// closedLoop has some goroutines repeat a call for a time, and returns the calls a second.
func closedLoop(goroutines int, d time.Duration, call func(goroutine int) error) (float64, error) {
	var count atomic.Int64
	var running sync.WaitGroup
	errs, began := make([]error, goroutines), time.Now()
	for i := range goroutines {
		running.Go(func() {
			for errs[i] == nil && time.Since(began) < d {
				errs[i] = call(i)
				count.Add(1)
			}
		})
	}
	running.Wait()
	return float64(count.Load()) / time.Since(began).Seconds(), errors.Join(errs...)
}

func (l *languageBench) appends(ctx context.Context) error {
	return l.rates("appends, 64 under way", func(lang language) (float64, error) {
		if lang.command != nil {
			return l.rateOf(ctx, lang, "append")
		}
		return closedLoop(underWay, l.duration, func(i int) error {
			e := event.Event{Source: "/bench", Type: languageType, DataContentType: "application/json", Data: sample.Order(languageBytes)}
			_, err := l.client.Append(ctx, "bench/"+strconv.Itoa(i), event.ExpectAny, e)
			return err
		})
	})
}

func (l *languageBench) deliveries(ctx context.Context) error {
	return l.rates("deliveries, 64 under way", func(lang language) (float64, error) { return l.deliveryRate(ctx, lang) })
}

// deliveryRate has a language handle the events of appends, by a new subscription.
func (l *languageBench) deliveryRate(ctx context.Context, lang language) (rate float64, err error) {
	stored := 0
	for _, err := range l.client.Read(ctx, client.Query{Type: languageType}) {
		if err != nil {
			return 0, err
		}
		stored++
	}
	s := event.Subscription{Name: fmt.Sprint("language-", rand.Uint32()), Filter: event.Filter{Exact: map[string]string{"type": languageType}}}
	if _, err := l.client.CreateSubscription(ctx, s, managers.Start{First: true}); err != nil {
		return 0, err
	}
	if lang.command != nil {
		rate, err = l.rateOf(ctx, lang, "handle", s.Name, strconv.Itoa(stored))
	} else {
		rate, err = l.handleInGo(ctx, s.Name, stored)
	}
	return rate, errors.Join(err, l.client.DeleteSubscription(ctx, s.Name))
}

func (l *languageBench) handleInGo(ctx context.Context, subscription string, most int) (rate float64, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var count atomic.Int64
	var last sync.Once
	began := sync.OnceValue(time.Now)
	handle := func(context.Context, managers.Delivery) managers.Settlement {
		if n, took := count.Add(1), time.Since(began()); n == int64(most) || took > l.duration {
			last.Do(func() { rate = float64(n) / took.Seconds() })
			stop()
		}
		return managers.Settlement{}
	}
	err = l.client.Consume(ctx, subscription, managers.Consumer{Concurrency: underWay, Handle: handle})
	return rate, err
}
