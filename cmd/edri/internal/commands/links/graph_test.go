package links

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
)

func TestAPatternIsNoDirectiveOfAGraph(t *testing.T) {
	t.Parallel()
	got := mermaid([]client.Link{{Name: "l", Config: client.LinkConfig{Send: []string{"%%{init:{}}%%"}}}})
	if !strings.Contains(got, `"#37;#37;{init:{}}#37;#37;"`) {
		t.Errorf("got %s", got)
	}
}
