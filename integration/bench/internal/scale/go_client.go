package scale

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func count[T any](items iter.Seq2[T, error]) (n int, err error) {
	for _, err := range items {
		if err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// errorOf drops a call's result.
func errorOf[T any](_ T, err error) error { return err }

func (j Job) bucket() *client.Bucket { return j.Client.Bucket(managers.DefaultBucket) }

func (j Job) readEvents(ctx context.Context) (int, error) {
	return count(j.Client.Read(ctx, client.Query{StreamPrefix: j.Name + "/"}))
}

func (j Job) search(ctx context.Context) (int, error) {
	return count(j.Client.Read(ctx, client.Query{Where: rare}))
}

func (j Job) listStreams(ctx context.Context) (int, error) {
	return count(j.Client.Streams(ctx, j.Name))
}

func (j Job) appendEvents(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		return errorOf(j.Client.Append(ctx, j.item(i), event.ExpectAny, order("bench.order")))
	})
}

func (j Job) listKeys(ctx context.Context) (int, error) {
	return count(j.bucket().List(ctx, j.Name, client.KeyReadOptions{}))
}

func (j Job) watchKeys(ctx context.Context) (n int, err error) {
	w := j.bucket().Watch(ctx, client.WatchOptions{Prefix: j.Name, From: 1})
	defer w.Close()
	for n < j.N && w.Next() {
		n += len(w.Changes())
	}
	return n, w.Err()
}

func (j Job) putKeys(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		return errorOf(j.bucket().Put(ctx, j.item(i), sample.Order(itemBytes), client.PutOptions{}))
	})
}

// lock takes and releases a lock for each item.
func (j Job) lock(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		held, err := j.bucket().CompareAndSet(ctx, j.item(i), 0, []byte("holder"), client.PutOptions{TTL: 30 * time.Second})
		if err != nil {
			return err
		}
		return errorOf(j.bucket().Delete(ctx, j.item(i), client.DeleteOptions{Expected: &held}))
	})
}

func (j Job) listSubscriptions(ctx context.Context) (int, error) {
	return count(j.Client.Subscriptions(ctx, j.Name, client.Linearizable))
}

func (j Job) consume(ctx context.Context) (int, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var handled atomic.Int64
	handle := func(context.Context, managers.Delivery) managers.Settlement {
		if handled.Add(1) == int64(j.N) {
			stop()
		}
		return managers.Settlement{}
	}
	err := j.Client.Consume(ctx, j.Name, managers.Consumer{Concurrency: underWay, Handle: handle})
	return int(handled.Load()), err
}

func (j Job) call(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		return errorOf(j.Client.Call(ctx, j.item(i), order("bench.asked"), client.CallOptions{}))
	})
}

func (j Job) listDelayed(ctx context.Context) (int, error) {
	return count(j.Client.DelayedEvents(ctx, client.DelayedQuery{StreamPrefix: j.Name}))
}

func (j Job) appendLater(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		return errorOf(j.Client.AppendLater(ctx, j.item(i), order("bench.order"), time.Now().Add(time.Hour)))
	})
}

func (j Job) listSchedules(ctx context.Context) (int, error) {
	return count(j.Client.Schedules(ctx, j.Name, client.Linearizable))
}

func (j Job) createSchedules(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		spec := client.ScheduleSpec{Every: 24 * time.Hour, Action: client.ScheduleAction{Stream: j.item(i), Event: order("bench.order")}}
		return errorOf(j.Client.CreateSchedule(ctx, j.item(i), spec))
	})
}

func (j Job) listRuns(ctx context.Context) (int, error) {
	return count(j.Client.ListRuns(ctx, "", client.ListOptions{}))
}

func (j Job) startRuns(ctx context.Context) (int, error) {
	waiter := j.Client.RunWaiter()
	return each(j.N, underWay, func(i int) error { return j.complete(ctx, waiter, "bench.steps", j.item(i), 3) })
}

// complete starts a run of some steps, and waits for its end.
func (j Job) complete(ctx context.Context, waiter *client.RunWaiter, workflow, id string, steps int) error {
	run, _, err := j.Client.StartRun(ctx, workflows.Start{ID: id, Type: workflow, Input: []byte(strconv.Itoa(steps))})
	if err != nil {
		return err
	}
	outcome, err := waiter.Wait(ctx, run)
	if err == nil && outcome.Status != workflows.Completed {
		err = fmt.Errorf("run %s is %s: %v", id, outcome.Status, outcome.Err)
	}
	return err
}

func (j Job) readHistory(ctx context.Context) (int, error) {
	run, err := j.Client.Run(ctx, client.RunID{ID: j.Name}, client.Linearizable)
	if err != nil {
		return 0, err
	}
	return count(j.Client.History(ctx, run.ID, run.History))
}

// piecesOf reads a blob to its end.
func piecesOf(blob io.ReadCloser, err error) (int, error) {
	if err != nil {
		return 0, err
	}
	defer blob.Close()
	bytes, err := io.Copy(io.Discard, blob)
	return int(bytes / pieceBytes), err
}

func (j Job) getBlob(ctx context.Context) (int, error) {
	return piecesOf(j.Client.OpenBlob(ctx, j.BlobID()))
}

func (j Job) putFile(ctx context.Context) (client.Blob, error) {
	file, err := os.Open(j.File)
	if err != nil {
		return client.Blob{}, err
	}
	defer file.Close()
	return j.Client.PutBlob(ctx, j.Name, file, client.BlobOptions{})
}

func (j Job) putBlob(ctx context.Context) (int, error) {
	blob, err := j.putFile(ctx)
	return int(blob.Size / pieceBytes), err
}

func (j Job) showOwner(ctx context.Context) (int, error) {
	report, err := j.Client.Owner(j.Name + "/o").Show(ctx)
	return int(report.Counts.Keys), err
}
