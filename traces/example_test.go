package traces_test

import (
	"log/slog"

	"github.com/edri-io/edri/traces"
)

func ExampleStart() {
	stop := traces.Start("billing", slog.Default())
	defer stop()
	// Make clients, managers and runners as usual.
}
