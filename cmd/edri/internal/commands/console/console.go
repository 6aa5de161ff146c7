package console

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri console`.
func Command(a *app.App) *cobra.Command {
	var port uint16
	var noOpen bool
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Open the web console in your browser",
		Long: `Serve the web console on this machine until interrupted, and open it in your browser. The
console acts with the permissions of your certificate or token, and fails over between
nodes.

The command prints a single-use URL: only the first browser that opens the URL gets access
to the console. To choose the browser, set BROWSER to its program, or give --no-open and
copy the address.

Each page of the console reads a limited amount of data, at most:

  an event's data     2,000 values and 20,000 characters; Download has all of it
  search by name      the newest 10,000 runs, 200 keys in each of 20 buckets, and 5,000
                      names of each other kind
  search by id        the newest 100,000 events
  counts              100,000 runs; events for 5 s at a time, in 1,000 groups
  a page of runs      10,000 runs; the Failures page counts all runs, and lists the
                      100 largest groups
  a timeline          200 lines at a time
  dead letters        100 at a time; a group, Redrive all and Dismiss all take all that are
                      counted in 2 s
  other lists         1,000 rows at a time, to count, filter and sort
  the overview        the first 1,000 subscriptions
  space by category   a sample of 4,000 events

Loading a page times out after 5 s, and an action times out after 30 s. A bulk action on
workflow runs stops after about 10 s, and the console then offers to continue.`,
		Example: `  edri console
  edri console --context production
  edri console --no-open --port 7430`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "port on 127.0.0.1; default a free one")
	cmd.Flags().BoolVar(&noOpen, "no-open", false, "only print the address")
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error { return serveConsole(ctx, a, port, !noOpen) })
	return cmd
}

func serveConsole(ctx context.Context, a *app.App, port uint16, open bool) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := explain.WhoAmI(ctx, c); err != nil { // a wrong address or credential is easier to mend here
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(int(port)))
	if err != nil {
		return fmt.Errorf("open the console's port: %w", err)
	}
	listener = connlimit.New(connlimit.Config{Name: "console", User: oslimit.Client, Logger: a.WorkerLogger()}).Listener(listener)
	pages := console.New(console.Config{Client: c, Private: true, Logger: a.WorkerLogger()})
	mux := http.NewServeMux()
	mux.Handle(console.Base, pages)
	mux.Handle("GET /{$}", http.RedirectHandler(console.Base, http.StatusFound))
	web := &http.Server{Handler: mux, ReadHeaderTimeout: app.DefaultTimeout}
	defer web.Close()
	defer context.AfterFunc(ctx, func() { _ = web.Close() })() // Serve returns then
	address := "http://" + listener.Addr().String() + pages.Invitation()
	if _, err := fmt.Fprintf(a.Stdout, "console is at %s\n", address); err != nil {
		return errors.Join(output.WrapWrite(err), listener.Close())
	}
	if open {
		if err := openBrowser(a, address); err != nil {
			a.Note("open this address in a browser; edri could not start one: " + err.Error())
		}
	}
	err = web.Serve(listener)
	if ctx.Err() == nil {
		return fmt.Errorf("serve the console: %w", err)
	}
	return nil
}

func openBrowser(a *app.App, address string) error {
	words := []string{"xdg-open"}
	if chosen, _ := a.LookupEnv("BROWSER"); chosen != "" {
		words = []string{chosen}
	} else if runtime.GOOS == "darwin" {
		words = []string{"open"}
	} else if runtime.GOOS == "windows" {
		words = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	browser := exec.Command(words[0], append(words[1:], address)...)
	if err := browser.Start(); err != nil {
		return err
	}
	return browser.Process.Release() // the browser outlives this command
}
