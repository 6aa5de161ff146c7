package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/sample"
)

const (
	copyBytes  = 1 << 30
	pieceBytes = 64 << 10

	// proxyEnv makes this program a TCP proxy for one connection. The value is the address to connect to.
	proxyEnv = "EDRI_BENCH_PROXY"
	// spliceEnv lets the proxy leave the copy to the kernel.
	spliceEnv = "EDRI_BENCH_SPLICE"
)

// liveRate compares a live tunnel with a TCP proxy. Both have the sender and the receiver in this
// process, and another process between them. A caller at another node than the handler has two between them.
func (b *bench) liveRate(ctx context.Context, t *tunnelBench) error {
	urls := t.cluster.URLs()
	far, err := client.New(client.Config{Servers: urls[len(urls)-1:]}) // the other clients use the first node
	if err != nil {
		return err
	}
	defer far.Close()
	var rates [4][]float64
	for range b.rounds {
		for i, side := range []func() (time.Duration, error){
			func() (time.Duration, error) { return copyByTunnel(ctx, t.caller) },
			func() (time.Duration, error) { return copyByProxy(ctx, false) },
			func() (time.Duration, error) { return copyByProxy(ctx, true) },
			func() (time.Duration, error) { return copyByTunnel(ctx, far) },
		} {
			took, err := side()
			if err != nil {
				return err
			}
			rates[i] = append(rates[i], copyBytes/(1<<20)/took.Seconds())
		}
	}
	proxy, spliced := middle(rates[1]), middle(rates[2])
	for i, tunnel := range []float64{middle(rates[0]), middle(rates[3])} {
		fmt.Printf("live tunnel of 1 GiB through %s: %.0f MiB/s; to a TCP proxy that copies (%.0f MiB/s) %.2f; to one that splices (%.0f) %.2f\n",
			[]string{"one node", "two nodes"}[i], tunnel, proxy, tunnel/proxy, spliced, tunnel/spliced)
	}
	return nil
}

func copyByTunnel(ctx context.Context, c *client.Client) (time.Duration, error) {
	began := time.Now()
	t, err := client.OpenTunnel(ctx, c, sinkTunnel, nil)
	if err != nil {
		return 0, err
	}
	defer t.Close()
	if err := pour(t.Writer()); err != nil {
		return 0, err
	}
	n, err := t.Next()
	return time.Since(began), checkCopied(n, err)
}

func copyByProxy(ctx context.Context, splice bool) (time.Duration, error) {
	var listeners [2]*net.TCPListener // of the proxy and of the receiver
	for i := range listeners {
		l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			return 0, err
		}
		defer l.Close()
		listeners[i] = l
	}
	socket, err := listeners[0].File()
	if err != nil {
		return 0, err
	}
	defer socket.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	proxy := exec.CommandContext(ctx, os.Args[0])
	proxy.Env = append(os.Environ(), proxyEnv+"="+listeners[1].Addr().String(), fmt.Sprint(spliceEnv, "=", splice))
	proxy.Stderr, proxy.ExtraFiles = os.Stderr, []*os.File{socket}
	if err := proxy.Start(); err != nil {
		return 0, err
	}
	defer func() { cancel(); _ = proxy.Wait() }() // the count of bytes tells whether it worked
	sender, err := net.Dial("tcp", listeners[0].Addr().String())
	if err != nil {
		return 0, err
	}
	defer sender.Close()
	_ = listeners[1].SetDeadline(time.Now().Add(time.Minute))
	receiver, err := listeners[1].Accept()
	if err != nil {
		return 0, err
	}
	defer receiver.Close()
	began := time.Now()
	sent := make(chan error, 1)
	go func() { sent <- pour(sender) }()
	n, err := discard(receiver)
	return time.Since(began), errors.Join(checkCopied(n, err), <-sent)
}

// runProxy passes the bytes of one connection on. Its listener is the first inherited file.
func runProxy(to string) error {
	l, err := net.FileListener(os.NewFile(3, "listener"))
	if err != nil {
		return err
	}
	in, err := l.Accept()
	if err != nil {
		return err
	}
	out, err := net.Dial("tcp", to)
	if err != nil {
		return err
	}
	if os.Getenv(spliceEnv) == "true" {
		_, err = io.Copy(out, in)
	} else {
		_, err = copyPieces(out, in)
	}
	return errors.Join(err, out.Close())
}

// pour writes copyBytes, and closes w.
func pour(w io.WriteCloser) error {
	piece := sample.Order(pieceBytes)
	for range copyBytes / pieceBytes {
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return w.Close()
}

func discard(r io.Reader) (int64, error) { return copyPieces(io.Discard, r) }

// copyPieces copies through a buffer of this process, whatever shortcuts w and r know.
func copyPieces(w io.Writer, r io.Reader) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{r}, make([]byte, pieceBytes))
}

func checkCopied(n int64, err error) error {
	if err == nil && n != copyBytes {
		return fmt.Errorf("%d bytes arrived, want %d", n, copyBytes)
	}
	return err
}
