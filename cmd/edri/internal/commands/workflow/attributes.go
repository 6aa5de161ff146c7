package workflow

import (
	"strings"

	"github.com/edri-io/edri/cmd/internal/cli"
)

// attributesFrom reads NAME=VALUE.
func attributesFrom(list []string) (map[string]string, error) {
	attributes := map[string]string{}
	for _, text := range list {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return nil, cli.Usagef("--attribute %q: must be NAME=VALUE", text)
		}
		attributes[name] = value
	}
	return attributes, nil
}
