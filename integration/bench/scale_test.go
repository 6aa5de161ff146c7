package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/bench/internal/scale"
)

func TestScaleMarksTheCasesThatMissAGoal(t *testing.T) {
	t.Parallel()
	const data = 10 << 20
	usual := scaleCost{node: time.Second, client: time.Second, nodeBytes: data, clientBytes: data}
	for want, large := range map[string]scaleCost{
		"":                      {node: 14 * time.Second, client: 10 * time.Second, nodeBytes: 2 * data, clientBytes: 2 * data},
		"SLOW":                  {node: 15 * time.Second, client: 10 * time.Second},
		"NODE HOLDS THE DATA":   {nodeBytes: 10 * data},
		"CLIENT HOLDS THE DATA": {clientBytes: 10 * data},
	} {
		row := scaleRow{bytes: data, costs: [2]scaleCost{usual, large}}
		if got := strings.Join(row.gaps(), ", "); got != want {
			t.Errorf("%+v has the marks %q, want %q", large, got, want)
		}
	}
}

func TestTheSDKsProgramsHaveEachOfTheirCases(t *testing.T) {
	t.Parallel()
	for via, path := range map[string]string{"Python": "/sdk/python/tests/bench.py", "TypeScript": "/sdk/typescript/test/bench.ts"} {
		program := read(t, root+path)
		for _, f := range scale.Features {
			for _, row := range scaleRows(f, regexp.MustCompile("/"+via+"$")) {
				if !strings.Contains(program, `"`+f.Name+"/"+row.Name+`":`) {
					t.Errorf("%s lacks the case %s", path, row.title)
				}
			}
		}
	}
}
