package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/integration/outside"
)

// answer is the output of a pipeline, and its cost.
type answer struct {
	text      string
	seconds   float64
	processor float64 // seconds of the nodes and the pipeline together
	mebibytes float64 // the most anonymous memory of the pipeline's last program
}

func (a answer) lines() int { return len(slices.Collect(strings.Lines(a.text))) }

// whereQuestions are asked of the placed orders. Only the first has a string by which a node can skip events.
var whereQuestions = []struct{ name, where, sql string }{
	{"one customer's orders", `data.customer = "c-17"`, `data->>'customer' = 'c-17'`},
	{"the largest orders", `data.total > 75000`, `(data->>'total')::numeric > 75000`},
}

// where compares searches with PostgreSQL's scans of the same events.
func (b *bench) where(ctx context.Context) error {
	psql, err := outside.Find("psql")
	if err != nil {
		return err
	}
	// A read uses one processor of its node, so PostgreSQL gets one too.
	url, stop, err := outside.StartPostgres("max_parallel_workers_per_gather=0", "shared_buffers=1GB", "autovacuum=off", "jit=off")
	if err != nil {
		return err
	}
	defer stop()
	return b.inShop(ctx, "where", b.orderEvents, func(h *historyBench) error {
		_, err := h.ask(ctx, h.command("events", "query", "-o", "jsonl"), []string{psql, "-Xq", "-v", "ON_ERROR_STOP=1",
			"-c", "create temporary table lines(e jsonb)",
			"-c", "copy lines from stdin",
			"-c", "create unlogged table events as select e->>'id' id, e->>'type' as type, e->>'edristream' stream, (e->>'time')::timestamptz as time, e->'data' as data from lines",
			"-c", "vacuum analyze events", url})
		if err != nil {
			return err
		}
		for _, question := range whereQuestions {
			a, err := h.inTurn(ctx,
				h.command("events", "query", "--type", "order.placed", "-o", "jsonl", "--where", question.where),
				[]string{psql, "-XAt", "-c", "select * from events where type = 'order.placed' and " + question.sql, url})
			if err != nil {
				return err
			}
			where, postgres := a[0], a[1]
			if where.lines() != postgres.lines() {
				return fmt.Errorf("%s: the answers differ:\n%s\nPostgreSQL:\n%s", question.name, where.text, postgres.text)
			}
			atMost(0.8, fmt.Sprintf("%s (%d), where ÷ one PostgreSQL process", question.name, where.lines()), "s", where.seconds, postgres.seconds)
		}
		return nil
	})
}

// oneStream compares the nodes' work for one stream. It is the same in each round.
func (h *historyBench) oneStream(ctx context.Context) error {
	var reads, events [2]float64
	for i, command := range [][]string{h.command("sql", "select * from events where stream = 'order/17'"), h.command("events", "query", "--stream", "order/17")} {
		before, err := h.metrics(ctx)
		if err != nil {
			return err
		}
		if _, err := h.ask(ctx, command); err != nil {
			return err
		}
		after, err := h.metrics(ctx)
		if err != nil {
			return err
		}
		reads[i] = sumOf(readsMetric, after) - sumOf(readsMetric, before)
		events[i] = sumOf(eventsMetric, after) - sumOf(eventsMetric, before)
	}
	atMost(1, "one stream, edri sql ÷ query", "reads", reads[0], reads[1])
	atMost(1, "one stream, edri sql ÷ query", "events sent", events[0], events[1])
	return nil
}

var (
	readsMetric  = regexp.MustCompile(`(?m)^edri_api_requests_total\{.*Read".* (\S+)$`)
	eventsMetric = regexp.MustCompile(`(?m)^edri_api_events_read_total (\S+)$`)
)

func sumOf(metric *regexp.Regexp, page string) (sum float64) {
	for _, match := range metric.FindAllStringSubmatch(page, -1) {
		value, _ := strconv.ParseFloat(match[1], 64) // a metric is a number
		sum += value
	}
	return sum
}

// metrics returns the metrics of the node that the commands ask.
func (h *historyBench) metrics(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, h.shop.URLs()[0]+"/metrics", nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	return string(page), err
}

func (h *historyBench) command(args ...string) []string {
	return append([]string{h.shop.Edri(), "--server", h.shop.URLs()[0]}, args...)
}

func (h *historyBench) duck(sql string) []string {
	return slices.Concat([]string{h.duckDB}, outside.DuckDBFlags(), []string{"-csv", "-noheader", "-c", sql})
}

// inTurn runs each command once a round, and returns the medians of each.
func (h *historyBench) inTurn(ctx context.Context, commands ...[]string) ([]answer, error) {
	medians := make([]answer, len(commands))
	samples := make([]struct{ seconds, processor, mebibytes []float64 }, len(commands))
	for range h.rounds {
		for i, command := range commands {
			a, err := h.ask(ctx, command)
			if err != nil {
				return nil, err
			}
			s := &samples[i]
			s.seconds = append(s.seconds, a.seconds)
			s.processor = append(s.processor, a.processor)
			s.mebibytes = append(s.mebibytes, a.mebibytes)
			medians[i] = answer{a.text, middle(s.seconds), middle(s.processor), middle(s.mebibytes)}
		}
	}
	return medians, nil
}

// ask runs commands, each of which reads the output of the command before it.
func (h *historyBench) ask(ctx context.Context, pipeline ...[]string) (answer, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	before, err := processorTime(h.shop.Nodes()...)
	if err != nil {
		return answer{}, err
	}
	began := time.Now()
	var running []*exec.Cmd
	var output io.Reader
	for _, words := range pipeline {
		cmd := exec.CommandContext(ctx, words[0], words[1:]...)
		cmd.Stdin = output
		cmd.Stderr = os.Stderr
		if output, err = cmd.StdoutPipe(); err != nil {
			return answer{}, err
		}
		if err := cmd.Start(); err != nil {
			return answer{}, err
		}
		running = append(running, cmd)
	}
	var a answer
	most, err := mostMemory(ctx, running[len(running)-1].Process.Pid, func() error {
		text, err := io.ReadAll(output)
		for _, cmd := range slices.Backward(running) {
			if err := cmd.Wait(); err != nil {
				return fmt.Errorf("run %s: %w", cmd, err)
			}
			a.processor += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
		}
		a.seconds = time.Since(began).Seconds()
		a.text = strings.TrimSpace(string(text))
		return err
	})
	after, failed := processorTime(h.shop.Nodes()...)
	a.processor += (after - before).Seconds()
	a.mebibytes = float64(most) / (1 << 20)
	return a, errors.Join(err, failed)
}
