package host_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnUpsertKeepsAllDigits(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		h.connect(script{hello: strings.Replace(workflowW, `"shop":"string"`, `"shop":"number"`, 1), code: func(f *flow) {
			f.command(`"op":"upsert","attributes":{"shop":1541815603606036481}`)
			f.returns("1")
		}})
		h.start("r", "")
		h.returns("r", "1")
		equal(t, fmt.Sprint(h.Attributes("r")["shop"]), "1541815603606036481")
	})
}
