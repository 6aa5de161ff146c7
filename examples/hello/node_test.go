package main

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/servertest"
)

// The program works for a node as for the cluster of its test, and a run may be started first.
func TestHelloOnANode(t *testing.T) {
	t.Parallel()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	run, err := Hello.Start(ctx, c, "first")
	if err != nil {
		t.Fatal(err)
	}
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- work(working, c) }()
	if got, err := run.Result(ctx); got != "hello, first" || err != nil {
		t.Error(got, err)
	}
	if got, err := ask(ctx, c, "all"); got != "hello, all" || err != nil {
		t.Error(got, err)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// The environment alone points the program at a cluster that speaks TLS.
func TestHelloOnASecureNode(t *testing.T) {
	certs := t.TempDir()
	authority, err := pki.NewAuthority(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range []pki.Holder{{Kind: pki.Node, Name: "n1"}, {Kind: pki.Client, Name: "admin"}} {
		pair, err := authority.Issue(h, []string{"127.0.0.1"}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		files, err := pki.FilesWith(pki.FilesOf("", h.Kind), pair, authority.Certificate)
		if err != nil {
			t.Fatal(err)
		}
		if err := pki.CreateFolder(nil, filepath.Join(certs, h.Name), files); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("EDRI_URL", servertest.Node(t, map[string]string{"tls": filepath.Join(certs, "n1")}))
	t.Setenv("EDRI_TLS", filepath.Join(certs, "admin"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- run(working) }()
	if err := run(ctx, "all"); err != nil {
		t.Error(err)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
