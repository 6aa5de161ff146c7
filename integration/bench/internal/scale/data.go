package scale

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

const (
	itemBytes   = 1000    // of an item that a client writes
	storedBytes = 5000    // of an event or a key that fills a node
	resultBytes = 100_000 // of a step of the long history
	pieceBytes  = 100_000 // of a blob, which is one line
	underWay    = 64      // concurrent calls
	perCommit   = 500     // operations that fill a node
)

// item returns the name of an item. The names are in no order, and belong to the owner Name/o.
func (j Job) item(i int) string { return fmt.Sprintf("%s/o/%08x", j.Name, uint32(i)*2654435761) }

// each calls do for each number below n, with some calls under way. It returns n.
func each(n, atOnce int, do func(i int) error) (int, error) {
	errs := make([]error, atOnce)
	var running sync.WaitGroup
	for first := range atOnce {
		running.Go(func() {
			for i := first; i < n && errs[first] == nil; i += atOnce {
				errs[first] = do(i)
			}
		})
	}
	running.Wait()
	return n, cmp.Or(errs...)
}

// fill commits an operation for each item.
func (j Job) fill(ctx context.Context, op func(item string) client.Op) error {
	_, err := each((j.N+perCommit-1)/perCommit, 4, func(commit int) error {
		var ops []client.Op
		for i := commit * perCommit; i < min((commit+1)*perCommit, j.N); i++ {
			ops = append(ops, op(j.item(i)))
		}
		_, err := j.Client.Commit(ctx, ops...)
		return err
	})
	return err
}

func order(typ string) event.Event { return orderOf(typ, itemBytes) }

func orderOf(typ string, bytes int) event.Event {
	return event.Event{Source: "/bench", Type: typ, DataContentType: "application/json", Data: sample.Order(bytes)}
}

func (j Job) fillEvents(ctx context.Context) error {
	return j.fill(ctx, func(item string) client.Op {
		return client.AppendOp(item, event.ExpectAny, orderOf("bench.order", storedBytes))
	})
}

// rare is a condition that one in perMatch events of fillSearches meets.
const rare, perMatch = "data.rare=true", 10

func (j Job) fillSearches(ctx context.Context) error {
	var stored atomic.Int64
	j.N *= perMatch
	return j.fill(ctx, func(item string) client.Op {
		e := orderOf("bench.order", storedBytes)
		e.Data = fmt.Appendf(e.Data[:len(e.Data)-1], `,"rare":%t}`, stored.Add(1)%perMatch == 0)
		return client.AppendOp(item, event.ExpectAny, e)
	})
}

func (j Job) fillKeys(ctx context.Context) error { return j.fillKeysOf(ctx, storedBytes) }

func (j Job) fillChanges(ctx context.Context) error { return j.fillKeysOf(ctx, 200) }

func (j Job) fillKeysOf(ctx context.Context, bytes int) error {
	return j.fill(ctx, func(item string) client.Op {
		return client.PutKeyOp(managers.DefaultBucket, item, sample.Order(bytes), client.PutOptions{ContentType: "application/json"})
	})
}

func (j Job) fillOwner(ctx context.Context) error {
	return errors.Join(j.fillEvents(ctx), j.fillKeys(ctx))
}

func (j Job) fillDelayed(ctx context.Context) error {
	due := time.Now().Add(time.Hour)
	return j.fill(ctx, func(item string) client.Op {
		return client.AppendLaterOp(item, orderOf("bench.order", storedBytes), due)
	})
}

func (j Job) fillSchedules(ctx context.Context) error {
	_, err := j.createSchedules(ctx)
	return err
}

func (j Job) subscribe(ctx context.Context, name, typ string) error {
	s := event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": typ}}}
	_, err := j.Client.CreateSubscription(ctx, s, managers.Start{Now: true})
	return err
}

func (j Job) fillSubscriptions(ctx context.Context) error {
	_, err := each(j.N, underWay, func(i int) error { return j.subscribe(ctx, fmt.Sprint(j.Name, "-", i), fmt.Sprint("bench.", i)) })
	return err
}

func (j Job) fillBacklog(ctx context.Context) error {
	if err := j.subscribe(ctx, j.Name, j.Name); err != nil {
		return err
	}
	return j.fillOwnType(ctx)
}

// fillOwnType stores events whose type is the job's name.
func (j Job) fillOwnType(ctx context.Context) error {
	return j.fill(ctx, func(item string) client.Op { return client.AppendOp(item, event.ExpectAny, order(j.Name)) })
}

func (j Job) respond(ctx context.Context) error {
	if err := j.subscribe(ctx, "answers", "bench.asked"); err != nil {
		return err
	}
	answer := func(context.Context, managers.Delivery) managers.Settlement {
		return managers.Settlement{Effects: managers.Effects{Response: new(order("bench.answer"))}}
	}
	return j.Client.Consume(ctx, "answers", managers.Consumer{Concurrency: underWay, Handle: answer})
}

// stepsOf defines a workflow with as many steps as its input says. Each step returns some bytes.
func stepsOf(name string, bytes int) *workflows.Function[int, int] {
	fetch := workflows.NewStep(name+".fetch", func(context.Context, int) (string, error) { return string(sample.Order(bytes)), nil })
	return workflows.Define(name, 1, func(ctx workflows.Context, steps int) (int, error) {
		for i := range steps {
			if _, err := fetch.Do(ctx, i); err != nil {
				return i, err
			}
		}
		return steps, nil
	})
}

var definitions = []workflows.Defined{stepsOf("bench.steps", 256), stepsOf("bench.long", resultBytes), receiver, queued, writer}

func (j Job) work(ctx context.Context) error {
	runner, err := workflows.NewRunner(workflows.Config{}, definitions...)
	if err != nil {
		return err
	}
	return runner.Run(ctx, j.Client)
}

// withWorker calls f once a worker has defined the workflows.
func (j Job) withWorker(ctx context.Context, f func() error) error {
	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- j.work(ctx) }()
	err := func() error {
		for {
			defined, err := j.Client.Definitions(ctx)
			if err != nil || len(defined) == len(definitions) {
				return err
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	if err == nil {
		err = f()
	}
	stop()
	return errors.Join(err, <-ended)
}

// fillRuns starts runs that begin in an hour.
func (j Job) fillRuns(ctx context.Context) error {
	return j.withWorker(ctx, func() error {
		return j.fill(ctx, func(item string) client.Op {
			return client.StartRunOp(workflows.Start{ID: item, Type: "bench.steps", Input: []byte("3"), Memo: sample.Order(itemBytes), Delay: time.Hour})
		})
	})
}

func (j Job) fillHistory(ctx context.Context) error {
	return j.withWorker(ctx, func() error { return j.complete(ctx, j.Client.RunWaiter(), "bench.long", j.Name, j.N) })
}

// writeFile writes a line for each item.
func (j Job) writeFile(path string, line func(i int) []byte) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	lines := bufio.NewWriter(file)
	for i := range j.N {
		_, _ = lines.Write(append(line(i), '\n')) // Flush returns the error
	}
	return errors.Join(lines.Flush(), file.Close())
}

func (j Job) writeRows(context.Context) error {
	return j.writeFile(j.File+".jsonl", func(i int) []byte {
		return fmt.Appendf(nil, `{"id":%q,"order":%s}`, j.item(i), sample.Order(itemBytes))
	})
}

// writePieces writes random bytes without further line ends, so that the lines of a download count its pieces.
func (j Job) writePieces(context.Context) error {
	return j.writeFile(j.File, func(int) []byte {
		piece := make([]byte, pieceBytes-1)
		for i := range piece {
			piece[i] = byte(rand.Uint32()) | ' '
		}
		return piece
	})
}

// fillBlob stores a blob, and writes its id into the job's file.
func (j Job) fillBlob(ctx context.Context) error {
	if err := j.writePieces(ctx); err != nil {
		return err
	}
	blob, err := j.putFile(ctx)
	if err != nil {
		return err
	}
	return os.WriteFile(j.File+".id", []byte(blob.ID), 0o600)
}

// BlobID returns the id of the blob that the job's feature has stored, or "".
func (j Job) BlobID() string {
	id, _ := os.ReadFile(j.File + ".id") // other features have no blob
	return string(id)
}
