package gateway

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/remote"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/explain"
)

// gatewayFlags are the flags of gateway run.
type gatewayFlags struct {
	listen    string
	cert, key string
	insecure  bool
	rate      int
	proxies   string
	spool     string
	quota     string
	secrets   string

	connections, perAddress int
}

func runCommand(a *app.App) *cobra.Command {
	var f gatewayFlags
	cmd := &cobra.Command{
		Use:   "run DIR",
		Short: "Serve a site until interrupted",
		Long: `Serve the site in DIR until interrupted. The gateway reloads the files when they change.
If the changed files have errors, the gateway logs the errors and keeps serving the last
good version.

Any number of gateways can serve the same site. To listen on an address other than
loopback, give --cert and --key. Use --insecure instead if a proxy in front of the
gateway provides TLS.`,
		Example: `  edri gateway run ./shop
  edri gateway run ./shop --listen :443 --cert shop.crt --key shop.key --rate 50
  edri gateway run ./shop --rate 50 --trusted-proxies 127.0.0.1`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.listen, "listen", "127.0.0.1:8080", "HOST:PORT to listen on")
	flags.StringVar(&f.cert, "cert", "", "file with the site's certificate chain")
	flags.StringVar(&f.key, "key", "", "file with the certificate's key")
	flags.BoolVar(&f.insecure, "insecure", false, "allow serving without TLS on addresses other than loopback")
	flags.IntVar(&f.rate, "rate", 0, "rate limit: maximum requests per second from one address or IPv6 /64 network; 0 for no limit")
	flags.IntVar(&f.connections, "max-connections", 100_000, "maximum number of connections")
	flags.IntVar(&f.perAddress, "max-connections-per-address", 0, "maximum number of connections from one address or IPv6 /64 network; 0 means seven eighths of the overall maximum")
	flags.StringVar(&f.proxies, "trusted-proxies", "", "addresses or networks of proxies, separated by commas; --rate identifies clients behind these proxies by the X-Forwarded-For header")
	flags.StringVar(&f.spool, "spool", "", "directory for uploaded files (default $TMPDIR, or else /var/tmp)")
	flags.StringVar(&f.quota, "spool-quota", "10GiB", "maximum total size of the uploaded files on disk")
	flags.StringVar(&f.secrets, "secrets", "", "directory with the signing secrets of webhooks")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		switch {
		case (f.cert == "") != (f.key == ""):
			return cli.Usagef("give both --cert and --key, or neither")
		case f.cert == "" && !f.insecure && !config.IsLoopback(f.listen):
			return cli.Usagef("--listen %s is not on the loopback interface: without TLS anyone on the network can read and change pages; give --cert and --key, or --insecure", f.listen)
		case f.connections < 1:
			return cli.Usagef("--max-connections %d: must be at least 1", f.connections)
		case f.perAddress < 0:
			return cli.Usagef("--max-connections-per-address %d: must be at least 0", f.perAddress)
		case f.rate < 0:
			return cli.Usagef("--rate %d: must be at least 0", f.rate)
		}
		if _, err := remote.ParseProxies(f.proxies); err != nil {
			return cli.Usagef("--trusted-proxies: %w", err)
		}
		return runGateway(ctx, a, args[0], f)
	})
	return cmd
}

func runGateway(ctx context.Context, a *app.App, dir string, f gatewayFlags) error {
	quota, err := event.ParseSize(f.quota)
	if err != nil || quota <= 0 {
		return cli.Usagef("--spool-quota %q: must be a size, such as 10GiB", f.quota)
	}
	logger := a.WorkerLogger()
	c, err := a.ConnectLogging(a.Timeout, logger)
	if err != nil {
		return err
	}
	defer c.Close()
	err = gateway.Service{
		Dir: dir, Listen: f.listen, Cert: f.cert, Key: f.key, MaxConnections: f.connections, MaxConnectionsPerAddress: f.perAddress,
		Options: gateway.Options{Logger: logger, Rate: f.rate, TrustedProxies: f.proxies, Spool: f.spool, SpoolQuota: quota, Secrets: f.secrets},
		Ready: func(h *gateway.Handler, url string) error {
			_, err := fmt.Fprintf(a.Stdout, "site %s is at %s\n", explain.Printable(h.Site().Name()), url)
			return output.WrapWrite(err)
		},
	}.Serve(ctx, c)
	return writeFaults(a, dir, err)
}
