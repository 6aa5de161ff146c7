package main

import (
	"testing"

	"github.com/edri-io/edri/cmd/internal/clitest"
	"github.com/edri-io/edri/integration/reference"
)

func TestReferenceOfCommands(t *testing.T) {
	t.Parallel()
	reference.Check(t, "commands.md", "edri", clitest.Reference(t, commandTree()))
}
