package api

import (
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// A procedure without a row would not be served.
func TestEveryProcedureSaysWhatItsCallersNeed(t *testing.T) {
	t.Parallel()
	needs := map[string]auth.Need{}
	for _, p := range procedures {
		needs[p.Name] = p.Need
	}
	found := 0
	protoregistry.GlobalFiles.RangeFilesByPackage("edri.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				procedure := "/" + string(service.FullName()) + "/" + string(service.Methods().Get(j).Name())
				found++
				if n, ok := needs[procedure]; !ok || (n.Rights == nil) == (n.Why == "") {
					t.Errorf("%s: has a row: %v, with %+v", procedure, ok, n)
				}
			}
		}
		return true
	})
	if found != len(procedures) || found < 70 {
		t.Errorf("%d procedures, %d rows", found, len(procedures))
	}
}

func TestAServiceIsServedOnlyWithItsStateMachine(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mountProcedures((&backend.Service{}), mux)
	always := []string{"edri.v1.Events", "edri.v1.Commits", "edri.v1.Cluster", "edri.v1.Admin", "edri.v1.Types", "edri.v1.Inspect", "edri.v1.Deletions"}
	for _, p := range procedures {
		_, pattern := mux.Handler(httptest.NewRequest(http.MethodPost, p.Name, nil))
		if got, want := pattern != "", slices.Contains(always, p.Service()); got != want {
			t.Errorf("%s is served: %v, want %v", p.Name, got, want)
		}
	}
}

func TestTheOverviewNamesEveryService(t *testing.T) {
	t.Parallel()
	overview, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range procedures {
		if !strings.Contains(string(overview), "//\t"+strings.TrimPrefix(p.Service(), "edri.v1.")+" ") {
			t.Fatalf("doc.go does not list %s", p.Service())
		}
	}
}

func TestEveryProcedureSaysWhetherItIsAudited(t *testing.T) {
	t.Parallel()
	manual, err := guide.Text("../../docs/operate/security/audit.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range procedures {
		switch a := p.Need.Audit; {
		case (a.EventType == "") == (a.Exemption == ""):
			t.Errorf("%s: its row must call either audited or unaudited", p.Name)
		case a.Exemption == auth.OnlyReads && p.Need.Changes:
			t.Errorf("%s changes state, but its row says that it only reads", p.Name)
		case a.EventType != "" && !strings.Contains(string(manual), "`"+strings.TrimPrefix(a.EventType, "edri.control.")+"`"):
			t.Errorf("%s: docs/operate/security/audit.md does not list %s", p.Name, a.EventType)
		}
	}
}
