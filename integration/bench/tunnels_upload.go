package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/managers"
)

const (
	uploadType     = "bench.upload"
	smallUploadMiB = 50
)

// readUpload reads the file of a request, and so checks its size and digest.
func readUpload(ctx context.Context, request struct{ File managers.File }) (e managers.Effects, _ error) {
	content, err := request.File.Open(ctx)
	if err != nil {
		return e, err
	}
	defer content.Close()
	n, err := discard(content)
	e.Respond(n)
	return e, err
}

// uploadMemory compares a gateway's memory during a large and a small upload, until the handler has read the
// file. The large upload takes long, so it is made once, in the middle of the small ones.
func (b *bench) uploadMemory(ctx context.Context, t *tunnelBench) error {
	site := filepath.Join(b.dir, "uploads")
	routes := fmt.Sprintf("routes:\n  POST /file: {request: %s, max_body: %dMiB}\n", uploadType, max(b.uploadMiB, smallUploadMiB)+1)
	if err := errors.Join(os.Mkdir(site, 0o700), os.WriteFile(filepath.Join(site, "site.yaml"), []byte(routes), 0o600)); err != nil {
		return err
	}
	var small []float64
	var large int64
	for round := range b.rounds {
		peak, err := b.upload(ctx, t.cluster, site, smallUploadMiB)
		if err == nil && round == b.rounds/2 {
			large, err = b.upload(ctx, t.cluster, site, b.uploadMiB)
		}
		if err != nil {
			return err
		}
		small = append(small, float64(peak))
	}
	fmt.Printf("most anonymous memory of a gateway during an upload: %s for %d MiB, %s for %d MiB; ratio %.2f\n",
		mebibytes(large), b.uploadMiB, mebibytes(int64(middle(small))), smallUploadMiB, float64(large)/middle(small))
	return nil
}

// upload sends a file to a new gateway, and returns the most memory that the gateway had.
func (b *bench) upload(ctx context.Context, c *cluster.Cluster, site string, mib int64) (most int64, err error) {
	address, err := cluster.FreeAddresses(1)
	if err != nil {
		return 0, err
	}
	gateway := cluster.NewProcess("gateway", filepath.Join(b.dir, "gateway.log"), c.Edri(), []string{"EDRI_URL=" + strings.Join(c.URLs(), ",")},
		"gateway", "run", site, "--listen", address[0], "--spool", filepath.Join(b.dir, "spool"), "--spool-quota", fmt.Sprintf("%dMiB", 2*mib))
	if err := gateway.Start(); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, gateway.Kill()) }()
	url := "http://" + address[0] + "/file"
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		if err = post(ctx, url, 1); err == nil {
			break
		}
		if !gateway.Running() || ctx.Err() != nil || time.Since(began) > time.Minute {
			log, _ := os.ReadFile(gateway.LogPath)
			return 0, fmt.Errorf("start a gateway: %w\n%s", err, log)
		}
	}
	return mostMemory(ctx, gateway.Pid(), func() error { return post(ctx, url, mib<<20) })
}

// mostMemory returns the most anonymous memory that a process had during some work.
func mostMemory(ctx context.Context, pid int, work func() error) (most int64, err error) {
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for ; watching.Err() == nil; time.Sleep(10 * time.Millisecond) {
			now, _ := anonymous(pid) // the work notices a process that is gone
			most = max(most, now)
		}
	})
	err = work()
	stop()
	watcher.Wait()
	return most, err
}

// post uploads a file of zeros.
func post(ctx context.Context, url string, size int64) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, io.LimitReader(zeros{}, size))
	if err != nil {
		return err
	}
	request.ContentLength = size
	request.Header.Set("Content-Type", "application/octet-stream")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && strings.TrimSpace(string(answer)) != fmt.Sprint(size) {
		err = fmt.Errorf("upload of %d bytes: %s: %s", size, response.Status, answer)
	}
	return err
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
