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
	"github.com/edri-io/edri/managers"
)

// languageType is the type of the events that the role append stores.
const languageType = "bench.language"

// underWay is the number of concurrent calls or runs.
const underWay = 64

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

// deliveryRate has a language handle the events of the role append, through a new subscription.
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
	rate, err = l.rateOf(ctx, lang, "handle", s.Name, strconv.Itoa(stored))
	return rate, errors.Join(err, l.client.DeleteSubscription(ctx, s.Name))
}
