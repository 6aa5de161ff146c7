package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// cappedEtcd puts random keys into etcd with the nodes' memory, until its state is as large as theirs or a
// server ends. etcd keeps an index of all keys in memory.
func (b *bench) cappedEtcd(ctx context.Context) (err error) {
	if err := b.needs("etcd", "peers"); err != nil {
		fmt.Println("etcd is skipped:", err)
		return nil
	}
	etcd, err := b.startEtcd()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, etcd.end(), os.RemoveAll(etcd.dir)) }()
	for _, server := range etcd.servers {
		group, refused := newMemoryGroup(capBytes)
		if refused != nil {
			return refused
		}
		defer func() { err = errors.Join(err, etcd.end(), group.remove()) }() // only an empty group can go
		if err := group.add(server.Pid()); err != nil {
			return err
		}
	}
	return b.fillEtcd(ctx, etcd)
}

func (b *bench) fillEtcd(ctx context.Context, etcd *peer) error {
	whileAllRun, stop := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop(nil)
	for i, server := range etcd.servers {
		watching.Go(func() {
			if _, err := server.WaitExit(whileAllRun); err == nil {
				stop(fmt.Errorf("%s has ended", etcd.server(i)))
			}
		})
	}
	for keys, size := scatteredKeys, int64(0); size < capFactor*capBytes; keys += scatteredKeys {
		f, failure := b.load(etcd, "scattered")(whileAllRun, scatteredClients)
		state, err := os.Stat(filepath.Join(etcd.path(0, "data"), "member", "snap", "db"))
		if err != nil {
			return errors.Join(failure, err)
		}
		size = state.Size()
		fmt.Printf("etcd with %s of memory and a state of %s: ", mebibytes(capBytes), mebibytes(size))
		if failure != nil {
			fmt.Printf("puts fail before %d keys: %v\n", keys, cmp.Or(context.Cause(whileAllRun), failure))
			return ctx.Err()
		}
		fmt.Printf("%.0f puts/s up to %d keys\n", f.PerSecond, keys)
	}
	return nil
}
