package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

const (
	chatTurns     = 500
	chatTurnBytes = 6000
	// streamedTokens is the length of each run's answer.
	streamedTokens = 200
)

var (
	chatAnswer = workflows.NewStep("answer", func(context.Context, []string) (string, error) {
		return strings.Repeat("x", chatTurnBytes), nil
	})
	// chatInGo passes the whole conversation to each step, as an agent does.
	chatInGo = workflows.Define("bench-chat", 1, func(ctx workflows.Context, turns int) (int, error) {
		var messages []string
		for range turns {
			message, err := chatAnswer.Do(ctx, messages)
			if err != nil {
				return 0, err
			}
			messages = append(messages, message)
		}
		return len(messages), nil
	})
)

// chat compares the size of a long conversation's history, as JSON with all attributes, with the size of its messages.
func (b *bench) chat(ctx context.Context) (err error) {
	w, err := b.work(ctx, chatInGo)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.stop()) }()
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	run, err := chatInGo.Start(ctx, c, chatTurns)
	if err != nil {
		return err
	}
	if _, err := run.Result(ctx); err != nil {
		return err
	}
	size := 0
	for e, err := range c.Read(ctx, client.Query{Stream: workflows.HistoryStream(run.ID()), Consistency: client.Linearizable}) {
		if err != nil {
			return err
		}
		size += len(e.AppendJSON(nil))
	}
	fmt.Printf("a chat of %d turns of %d bytes: its history has %d bytes, %.2f of its messages\n",
		chatTurns, chatTurnBytes, size, float64(size)/(chatTurns*chatTurnBytes))
	return nil
}

// output compares the tokens a second that TypeScript steps stream to their readers with DBOS's streams.
// On both sides, one Node.js process is the worker and reads each run's tokens.
func (b *bench) output(ctx context.Context) (err error) {
	if err := b.needs(npmPeers); err != nil {
		return err
	}
	languages, err := otherLanguages(ctx)
	if err != nil {
		return err
	}
	database, stop, err := b.dbosDatabase()
	if err != nil {
		return err
	}
	defer stop()
	s := &stepsBench{languageBench: languageBench{bench: b}, names: []string{"edri", "DBOS"}, systems: map[string]runRate{}}
	defer func() { err = s.end(err) }()
	typescript := languages[0]
	for name, program := range map[string]string{
		"edri": filepath.Join(filepath.Dir(typescript.command[1]), "../../test/bench-output.mjs"),
		"DBOS": filepath.Join(b.binaries, npmPeers, "dbos.mjs"),
	} {
		socket := filepath.Join(b.dir, name+"-output.sock")
		if err := s.startProcess(name, typescript.environment(b.cluster.URLs()), "node", program, socket, database); err != nil {
			return err
		}
		c := newSocketClient(socket)
		if err := c.postUntilTaken(ctx, "/", `{"clients":1,"seconds":0}`); err != nil {
			return err
		}
		s.systems[name] = c.tokenRate
	}
	return s.compareOutput(ctx)
}

func (s *stepsBench) compareOutput(ctx context.Context) error {
	if _, err := s.round(ctx, underWay, warmUpRounds*s.duration); err != nil {
		return err
	}
	var ours, theirs, ratios []float64
	for range s.rounds {
		found, err := s.round(ctx, underWay, s.duration)
		if err != nil {
			return err
		}
		ours = append(ours, found["edri"])
		theirs = append(theirs, found["DBOS"])
		ratios = append(ratios, found["edri"]/found["DBOS"])
	}
	fmt.Printf("tokens of %d runs that stream: edri %.0f/s, DBOS %.0f/s; edri has %.2f of DBOS; medians of %d rounds\n",
		underWay, middle(ours), middle(theirs), middle(ratios), s.rounds)
	return nil
}

// tokenRate asks a program for its runs a second, and returns their tokens a second.
func (c socketClient) tokenRate(ctx context.Context, inFlight int, d time.Duration) (float64, error) {
	answer, err := c.post(ctx, "/", fmt.Sprintf(`{"clients":%d,"seconds":%f,"tokens":%d}`, inFlight, d.Seconds(), streamedTokens))
	if err != nil {
		return 0, err
	}
	runs, err := strconv.ParseFloat(answer, 64)
	return runs * streamedTokens, err
}
