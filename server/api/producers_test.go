package api

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func TestProducersAreListedAndDeleted(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	ctx := testContext(t)
	var want []string
	for i := range 12 {
		name := fmt.Sprintf("import %02d", i)
		want = append(want, name)
		p, err := f.client.Producer(ctx, name)
		if err != nil {
			t.Fatal(err)
		}
		if i == 7 {
			pending, err := p.Commit(ctx, 1, 30, true, nil)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := pending.Wait(ctx); err != nil {
				t.Fatal(err)
			}
		}
		p.Close()
	}
	list := func(prefix string) (names []string) {
		t.Helper()
		for p, err := range f.client.Producers(ctx, prefix, client.Linearizable) {
			if err != nil {
				t.Fatal(err)
			}
			if last := map[string]uint64{want[7]: 30}[p.Name]; p.Last != last || time.Since(p.Used).Abs() > time.Hour {
				t.Errorf("got %+v, want its last sequence %d", p, last)
			}
			names = append(names, p.Name)
		}
		return names
	}
	if got := list(""); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	page, err := callUnary[edriv1.ListProducersResponse](ctx, f, "/edri.v1.Events/ListProducers", &wire.Frame[edriv1.ListProducersRequest]{Bytes: []byte("\x12\x09import 03\x18\x05")})
	if err != nil || len(page.Producers) != 5 || page.Producers[0].Name != want[4] || !page.More {
		t.Errorf("got page %v, %v", page, err)
	}
	if err := f.client.DeleteProducer(ctx, want[11]); err != nil {
		t.Error(err)
	}
	wantCode(t, f.client.DeleteProducer(ctx, want[11]), event.CodeNotFound)
	wantCode(t, f.client.DeleteProducer(ctx, ""), event.CodeInvalid)
	if got := list("import 1"); !slices.Equal(got, want[10:11]) {
		t.Errorf("got %q after one was deleted", got)
	}
}

// An open producer whose name is deleted ends, and the name begins at the first sequence.
func TestDeletedProducerEndsWhoUsesIt(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	ctx := testContext(t)
	p, err := f.client.Producer(ctx, "import")
	if err != nil {
		t.Fatal(err)
	}
	commit := func(first, last uint64) error {
		pending, err := p.Commit(ctx, first, last, true, nil)
		if err == nil {
			_, err = pending.Wait(ctx)
		}
		return err
	}
	if err := commit(1, 5); err != nil {
		t.Fatal(err)
	}
	if err := f.client.DeleteProducer(ctx, "import"); err != nil {
		t.Fatal(err)
	}
	wantCode(t, commit(6, 7), event.CodeOutcomeUnknown)
	wantCode(t, commit(8, 9), event.CodeSessionExpired)
	if p, err = f.client.Producer(ctx, "import"); err != nil || p.Last() != 0 {
		t.Errorf("opened again: at %d, %v, want 0", p.Last(), err)
	}
}
