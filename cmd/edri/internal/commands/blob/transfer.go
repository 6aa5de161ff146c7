package blob

import (
	"context"
	"fmt"
	"io"
	"mime"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

func putCommand(a *app.App) *cobra.Command {
	var o client.BlobOptions
	var quiet bool
	cmd := &cobra.Command{
		Use:   "put NAME FILE",
		Short: "Store a file as a blob, and print its id",
		Long: `Store a file of up to 1 GiB as a blob, and print its id, which is NAME/SHA256. The file -
is standard input. The blob appears whole or not at all, and the upload goes on if a node
fails. Putting the same name and content again is safe, and prints the same id.

The blob stays until you delete it, unless you give it a lifetime with --ttl or --with-run.`,
		Example: `  edri blob put customer/c-3/contract contract.pdf
  tar cz logs | edri blob put logs/today - --type application/gzip --ttl 30d`,
		Args: cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error { return put(ctx, a, args[0], args[1], o, quiet) }),
	}
	cmd.Flags().StringVar(&o.Type, "type", "", "media type; by default it follows from the file's extension")
	flagvalue.DurationVar(cmd.Flags(), &o.TTL, "ttl", 0, "delete the blob after this time")
	cmd.Flags().StringVar(&o.WithRun, "with-run", "", "delete the blob when no run has this `id` any more")
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "show no progress")
	return cmd
}

func put(ctx context.Context, a *app.App, name, path string, o client.BlobOptions, quiet bool) error {
	content := a.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return err
		}
		if info.Mode().IsRegular() {
			o.Size = info.Size()
		}
		content = file
	}
	if o.Type == "" {
		o.Type = mime.TypeByExtension(filepath.Ext(path))
	}
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	counted, stop := showProgress(a, content, o.Size, quiet)
	stored, err := c.PutBlob(ctx, name, counted, o)
	stop()
	if err != nil {
		return err
	}
	return a.WriteDone(stored, "%s", explain.Printable(stored.ID))
}

func getCommand(a *app.App) *cobra.Command {
	var quiet bool
	cmd := &cobra.Command{
		Use:   "get ID",
		Short: "Write a blob to standard output",
		Long: `Write a blob's bytes to standard output. The command fails if they do not have the SHA-256
in the id. After a failure, the output is incomplete.`,
		Example: `  id=$(edri blob put customer/c-3/contract contract.pdf)
  edri blob get "$id" > copy.pdf`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error { return get(ctx, a, args[0], quiet) }),
	}
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "show no progress")
	return cmd
}

func get(ctx context.Context, a *app.App, id string, quiet bool) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	content, err := c.OpenBlob(ctx, id)
	if err != nil {
		return err
	}
	defer content.Close()
	counted, stop := showProgress(a, content, content.Info().Size, quiet || output.OnTerminal(output.Unfiltered(a.Stdout)))
	defer stop()
	_, err = io.Copy(stdout{a.Stdout}, counted)
	return err
}

// stdout marks the errors of writes, so that a closed pipe ends the command as it ends others.
type stdout struct{ io.Writer }

func (w stdout) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	return n, output.WrapWrite(err)
}

// countingReader counts the bytes that pass.
type countingReader struct {
	from io.Reader
	read atomic.Int64
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.read.Add(int64(n))
	return n, err
}

// showProgress shows on standard error how much of the returned reader was read, until stop is called. A size of 0
// means that the size is unknown.
func showProgress(a *app.App, content io.Reader, size int64, quiet bool) (_ io.Reader, stop func()) {
	counted, progress := &countingReader{from: content}, output.NewProgress(a.Stderr, quiet)
	progress.Start(func(took time.Duration) string { return progressLine(counted.read.Load(), size, took) })
	return counted, progress.Stop
}

func progressLine(done, size int64, took time.Duration) string {
	rate := output.Mebibytes(int64(float64(done)/took.Seconds())) + "/s"
	if size == 0 {
		return fmt.Sprintf("%s, %s", output.Mebibytes(done), rate)
	}
	return fmt.Sprintf("%s of %s (%d%%), %s", output.Mebibytes(done), output.Mebibytes(size), 100*done/size, rate)
}
