package certs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/certs"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show PATH...",
		Short: "Show the owners and expiry dates of certificates",
		Long: `Show each certificate's owner, hosts, issuer and expiry date, and the authorities that
its owner trusts. PATH is a certificate file, a directory with certificates, or the parent
of such directories.

A key is shown as the SHA-256 hash of its public part. The hash stays the same when you
renew the certificate without --new-key. The exit code is 1 if a certificate has expired
or does not match its key.`,
		Example: `  edri certs show certs
  edri certs show /etc/edri/tls --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(_ context.Context, args []string) error { return showCerts(a, args) }),
	}
}

func writeCert(w *tabwriter.Writer, c certs.Info) {
	fmt.Fprintf(w, "%s\t%s\n", explain.Printable(c.Path), explain.Printable(c.Owner()))
	if len(c.Hosts) > 0 {
		fmt.Fprintf(w, "  hosts\t%s\n", explain.Printable(strings.Join(c.Hosts, ", ")))
	}
	fmt.Fprintf(w, "  authority\t%s\n", explain.Printable(c.Authority))
	if len(c.Trusts) > 0 {
		fmt.Fprintf(w, "  trusts\t%s\n", explain.Printable(strings.Join(c.Trusts, ", ")))
	}
	left := fmt.Sprintf("in %d days", int(time.Until(c.ValidUntil).Hours()/24))
	if time.Now().After(c.ValidUntil) {
		left = "which is past"
	}
	fmt.Fprintf(w, "  valid until\t%s, %s\n", c.ValidUntil.Format(time.DateOnly), left)
	fmt.Fprintf(w, "  key\t%s\n", c.Key)
	if c.Problem != "" {
		fmt.Fprintf(w, "  problem\t%s\n", c.Problem)
	}
}

func showCerts(a *app.App, paths []string) error {
	var shown []certs.Info
	for _, path := range paths {
		found, err := certs.Describe(path)
		if err != nil {
			return err
		}
		shown = append(shown, found...)
	}
	var problems []string
	for _, c := range shown {
		if c.Problem != "" {
			problems = append(problems, c.Path+" "+c.Problem)
		}
	}
	if err := writeCerts(a, shown); err != nil {
		return err
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "; "))
	}
	return nil
}

func writeCerts(a *app.App, shown []certs.Info) error {
	if a.Output != output.Text {
		return a.WriteJSON(shown)
	}
	table := output.NewTable(a.Stdout)
	for _, c := range shown {
		writeCert(table, c)
	}
	return output.WrapWrite(table.Flush())
}
