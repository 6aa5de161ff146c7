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
)

// A procedure without a row would not be served.
func TestEveryProcedureSaysWhatItsCallersNeed(t *testing.T) {
	t.Parallel()
	needs := map[string]need{}
	for _, p := range procedures {
		needs[p.name] = p.need
	}
	found := 0
	protoregistry.GlobalFiles.RangeFilesByPackage("edri.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				procedure := "/" + string(service.FullName()) + "/" + string(service.Methods().Get(j).Name())
				found++
				if n, ok := needs[procedure]; !ok || (n.rights == nil) == (n.why == "") {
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
	(&service{}).mountProcedures(mux)
	always := []string{"edri.v1.Events", "edri.v1.Commits", "edri.v1.Cluster", "edri.v1.Admin", "edri.v1.Types", "edri.v1.Inspect", "edri.v1.Deletions"}
	for _, p := range procedures {
		_, pattern := mux.Handler(httptest.NewRequest(http.MethodPost, p.name, nil))
		if got, want := pattern != "", slices.Contains(always, p.service()); got != want {
			t.Errorf("%s is served: %v, want %v", p.name, got, want)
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
		if !strings.Contains(string(overview), "//\t"+strings.TrimPrefix(p.service(), "edri.v1.")+" ") {
			t.Fatalf("doc.go does not list %s", p.service())
		}
	}
}

func TestEveryProcedureSaysWhetherItIsAudited(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../docs/security-reference.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range procedures {
		switch a := p.need.audit; {
		case (a.eventType == "") == (a.exemption == ""):
			t.Errorf("%s: its row must call either audited or unaudited", p.name)
		case a.exemption == onlyReads && p.need.changes:
			t.Errorf("%s changes state, but its row says that it only reads", p.name)
		case a.eventType != "" && !strings.Contains(string(manual), "`"+strings.TrimPrefix(a.eventType, "edri.control.")+"`"):
			t.Errorf("%s: docs/security-reference.md does not list %s", p.name, a.eventType)
		}
	}
}
