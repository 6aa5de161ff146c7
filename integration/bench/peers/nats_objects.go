package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/edri-io/edri/bench"
)

// objectMebibytes is the size of the blobs that edri is measured with.
const objectMebibytes = 64

// natsObjects puts one object after another into an object store with three replicas. The figure counts MiB.
func natsObjects(ctx context.Context, servers []string, _ int, duration time.Duration) (bench.Figure, error) {
	leader, err := objectStoreLeader(ctx, servers)
	if err != nil {
		return bench.Figure{}, fmt.Errorf("make an object store of NATS: %w", err)
	}
	c, js, err := dialNATS(leader)
	if err != nil {
		return bench.Figure{}, err
	}
	defer c.Close()
	store, err := js.ObjectStore(ctx, "objects")
	if err != nil {
		return bench.Figure{}, err
	}
	content := make([]byte, objectMebibytes<<20)
	rand.Read(content)
	began, puts := time.Now(), 0
	for ; puts == 0 || time.Since(began) < duration; puts++ {
		if _, err := store.Put(ctx, jetstream.ObjectMeta{Name: rand.Text()}, bytes.NewReader(content)); err != nil {
			return bench.Figure{}, err
		}
	}
	return bench.Figure{PerSecond: float64(puts*objectMebibytes) / time.Since(began).Seconds()}, nil
}

// objectStoreLeader makes the object store, unless it is there, and returns the server that leads its stream.
func objectStoreLeader(ctx context.Context, servers []string) (leader string, err error) {
	err = soon(ctx, func(ctx context.Context) error {
		c, js, err := dialNATS(servers...)
		if err != nil {
			return err
		}
		defer c.Close()
		config := jetstream.ObjectStoreConfig{Bucket: "objects", Storage: jetstream.FileStorage, Replicas: replicas}
		if _, err := js.CreateOrUpdateObjectStore(ctx, config); err != nil {
			return err
		}
		stream, err := js.Stream(ctx, "OBJ_objects")
		if err != nil {
			return err
		}
		leader, err = natsServer(servers, stream.CachedInfo().Cluster.Leader)
		return err
	})
	return leader, err
}
