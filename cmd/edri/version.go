package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server"
)

func versionCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: `  edri version`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(context.Context, []string) error {
			build := server.ReadBuild()
			return a.WriteDone(build, "edri %v", build)
		}),
	}
}
