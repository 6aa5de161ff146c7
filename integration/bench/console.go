package main

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/ui/console"
)

const (
	// rendersInRound is how often a page is rendered for each round.
	rendersInRound = 5
	openConsoles   = 10
	// refreshEvery is how often an open page asks again, as the console's script does.
	refreshEvery = 2 * time.Second
)

// consolePages are the pages that are measured, after /console/. STORY stands for the position of an event with a story.
var consolePages = []string{
	"", "find?q=order/0007", "find?q=nothing", "events", "events?type=bench.order.3", "events?stream=order/0007", "events?correlation=checkout/0007",
	"events?stream=order/*", "events?stream=nothing/*", "events?type=bench.*", "events?source=/nowhere", "events?actor=token/nobody", "events?since=1h", "event?position=STORY", "event?position=5000",
	"streams", "streams?prefix=order/", "subscriptions", "subscription?name=behind", "subscription?name=rejects", "subscription?name=picky",
	"runs", "runs?status=failed", "runs?type=bench-order", "runs?filter=failing+%3D+true", "runs?filter=paused+%3D+true", "failures", "workflows", "workers",
	"run?id=few-0", "history?id=few-0", "keys", "keys?bucket=stock", "key?bucket=stock&key=k0",
	"schedules", "schedule?name=nightly", "queues", "types", "links", "tunnels", "access",
}

// console measures the web console on a large and on a small cluster.
func (b *bench) console(ctx context.Context) error {
	another, err := b.another(ctx, "small")
	if err != nil {
		return err
	}
	defer another.Close()
	small, err := newFilled(ctx, another, max(b.consoleRuns/1000, orderWays*fewRows))
	if err != nil {
		return err
	}
	defer small.client.Close()
	large, err := newFilled(ctx, b.cluster, b.consoleRuns)
	if err != nil {
		return err
	}
	defer large.client.Close()
	for _, measure := range []func() error{
		func() error { return b.comparePages(ctx, small, large) },
		func() error { return large.firstVisit(ctx) },
		func() error { return b.compareLongRun(ctx, large) },
	} {
		if err := measure(); err != nil {
			return err
		}
	}
	if err := another.Close(); err != nil {
		return err
	}
	return b.compare(ctx, [2]side{
		{name: "without a console", cluster: b.cluster},
		{name: fmt.Sprintf("with %d open consoles", openConsoles), cluster: b.cluster, meanwhile: large.keepOpen},
	})
}

// render returns a page and the milliseconds that it took. Each call has a new console, which remembers nothing.
func (s *filled) render(ctx context.Context, path string) (page string, ms float64, err error) {
	path = strings.Replace(path, "STORY", s.story.String(), 1)
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1"+console.Base+path, nil)
	w, pages := httptest.NewRecorder(), console.New(console.Config{Client: s.client})
	began := time.Now()
	pages.ServeHTTP(w, r)
	ms, page = float64(time.Since(began).Microseconds())/1000, w.Body.String()
	if w.Code >= http.StatusBadRequest || strings.Contains(page, `class="problem`) {
		err = fmt.Errorf("page %q with %d runs: status %d: %.2000s", path, s.runs, w.Code, page[max(strings.Index(page, "<main"), 0):])
	}
	return page, ms, err
}

var consoleLinks = regexp.MustCompile(`<a [^>]*href="` + console.Base + `([a-z]+)[?"]`)

// comparePages prints the time of each page on both clusters. It fails if a page leads to one that is not measured.
func (b *bench) comparePages(ctx context.Context, small, large *filled) error {
	var worst figure
	for _, path := range consolePages {
		var took [2][]float64
		for range b.rounds * rendersInRound {
			for i, s := range []*filled{small, large} {
				page, ms, err := s.render(ctx, path)
				if err != nil {
					return err
				}
				took[i] = append(took[i], ms)
				for _, found := range consoleLinks.FindAllStringSubmatch(page, -1) {
					if !slices.ContainsFunc(consolePages, func(p string) bool { return strings.HasPrefix(p+"?", found[1]+"?") }) && found[1] != "login" {
						return fmt.Errorf("page %q leads to %q, which consolePages lacks", path, found[1])
					}
				}
			}
		}
		few, many := middle(took[0]), middle(took[1])
		fmt.Printf("%-46s %7.1f ms with %d runs, %7.1f ms with %d: ratio %.2f\n", console.Base+path, few, small.runs, many, large.runs, many/few)
		if many/few > worst.value {
			worst = figure{console.Base + path, many / few}
		}
	}
	fmt.Printf("the worst ratio is %.2f, of %s\n", worst.value, worst.name)
	return nil
}

// fetch gets an address of a node as a browser does, and returns the body and its size on the wire.
func (s *filled) fetch(ctx context.Context, node int, path string) (body string, size int, err error) {
	urls := s.URLs()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, urls[node%len(urls)]+path, nil)
	if err != nil {
		return "", 0, err
	}
	r.Header.Set("Accept-Encoding", "gzip")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", 0, err
	}
	defer response.Body.Close()
	sent, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("get %s: %s", path, response.Status)
	}
	if err != nil || response.Header.Get("Content-Encoding") != "gzip" {
		return string(sent), len(sent), err
	}
	z, err := gzip.NewReader(strings.NewReader(string(sent)))
	if err != nil {
		return "", 0, err
	}
	plain, err := io.ReadAll(z)
	return string(plain), len(sent), err
}

var staticFiles = regexp.MustCompile(`"\./(static/[^"]+)"`)

// firstVisit prints the size of the first page with all its files.
func (s *filled) firstVisit(ctx context.Context) error {
	page, total, err := s.fetch(ctx, 0, console.Base)
	files := staticFiles.FindAllStringSubmatch(page, -1)
	for _, file := range files {
		_, size, failed := s.fetch(ctx, 0, console.Base+html.UnescapeString(file[1]))
		total, err = total+size, errors.Join(err, failed)
	}
	if err == nil {
		fmt.Printf("a first visit loads a page and %d files: %.1f KB, compressed\n", len(files), float64(total)/1000)
	}
	return err
}

// compareLongRun compares the page of a run of many steps with edri workflow show.
func (b *bench) compareLongRun(ctx context.Context, s *filled) error {
	var page, command []float64
	for range b.rounds * rendersInRound {
		_, ms, err := s.render(ctx, "run?id="+longRun)
		if err != nil {
			return err
		}
		began := time.Now()
		if err := edri(ctx, s.Cluster, io.Discard, "workflow", "show", longRun); err != nil {
			return err
		}
		page, command = append(page, ms), append(command, float64(time.Since(began).Microseconds())/1000)
	}
	fmt.Printf("a run of %d steps: %.1f ms for its page, %.1f ms for edri workflow show: ratio %.2f\n",
		longRunSteps, middle(page), middle(command), middle(page)/middle(command))
	return nil
}

// keepOpen refreshes pages at the nodes as open browsers do, until ctx ends.
func (s *filled) keepOpen(ctx context.Context) error {
	paths := []string{"", "", "", "events", "events", "subscriptions", "subscription?name=rejects", "runs", "streams", "event?position=" + s.story.String()}
	return eachBy(openConsoles, openConsoles, func(n int64) error {
		for wait := refreshEvery * time.Duration(n-1) / openConsoles; ; wait = refreshEvery {
			if timing.Sleep(ctx, wait) != nil {
				return nil
			}
			if _, _, err := s.fetch(ctx, int(n), console.Base+paths[int(n)%len(paths)]); err != nil && ctx.Err() == nil {
				return err
			}
		}
	})
}
