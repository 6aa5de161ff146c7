package main

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// The measurements take minutes, so the commands are only read.
func TestBenchCommandsOfThePerformancePageAreValid(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	page, err := os.ReadFile("../../docs/performance.md")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile("(?m)`edri (bench\\s[^`]*)`|^edri (bench .*)").FindAllStringSubmatch(string(page), -1)
	if len(found) < 3 {
		t.Errorf("found only %d commands", len(found))
	}
	for _, match := range found {
		cmd, args, err := commandTree().Find(strings.Fields(match[1] + match[2]))
		if err == nil {
			err = errors.Join(cmd.ParseFlags(args), cmd.ValidateArgs(cmd.Flags().Args()))
		}
		if err != nil || cmd.HasSubCommands() {
			t.Errorf("%s: got the command %q, %v", match[0], cmd.CommandPath(), err)
		}
	}
}
