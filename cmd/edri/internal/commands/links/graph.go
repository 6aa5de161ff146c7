package links

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/server/explain"
)

func graphCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "graph",
		Short: "Print the links as a Mermaid diagram",
		Long: `Print this cluster and the clusters that it has links with, as a Mermaid flowchart. If
this cluster is a switch (a hub between clusters), the chart shows all linked sites. A
solid arrow carries events, a dotted arrow carries requests, and a thick arrow with two
heads carries the types listed in --share.`,
		Example: `  edri links graph >links.mmd`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				links, _, err := c.Links(ctx)
				if err != nil {
					return err
				}
				chart := mermaid(links)
				return a.WriteDone(map[string]string{"mermaid": chart}, "%s", chart)
			})
		}),
	}
}

// mermaid returns a flowchart of a cluster's links.
func mermaid(links []client.Link) string {
	const here = "here"
	lines := []string{"flowchart LR", here + `(["this cluster"])`}
	for i, l := range links {
		there, title := fmt.Sprint("link", i+1), l.Name
		if l.State != client.LinkConnected {
			title += fmt.Sprintf(" (%s)", l.State)
		}
		lines = append(lines, there+"["+mermaidText(title)+"]")
		arrow := func(from, shape, to string, patterns []string) {
			if slices.Contains(patterns, "*") { // Mermaid would take a lone * for a list
				patterns = []string{"all types"}
			}
			if len(patterns) > 0 {
				lines = append(lines, fmt.Sprintf("%s %s|%s| %s", from, shape, mermaidText(strings.Join(patterns, " ")), to))
			}
		}
		arrow(here, "<==>", there, l.Config.Share)
		arrow(here, "-->", there, l.Config.Send)
		arrow(there, "-->", here, l.Config.Receive)
		arrow(here, "-.->", there, l.Config.Ask)
		arrow(there, "-.->", here, l.Config.Answer)
	}
	return strings.Join(lines, "\n  ")
}

var mermaidEscapes = strings.NewReplacer(`"`, "#34;", "#", "#35;", "&", "#38;", "<", "#60;", ">", "#62;", "`", "#96;",
	"%", "#37;", `\`, "#92;", "$", "#36;")

// mermaidText quotes a label, which another cluster may have chosen.
func mermaidText(text string) string {
	return `"` + mermaidEscapes.Replace(explain.Printable(text)) + `"`
}
