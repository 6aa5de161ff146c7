package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/server"
)

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: `  edri version`,
		Args:    cobra.NoArgs,
		RunE: a.does(func(context.Context, []string) error {
			build := server.ReadBuild()
			return a.writeDone(build, "edri %v", build)
		}),
	}
}
