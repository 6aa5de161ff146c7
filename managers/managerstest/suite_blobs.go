package managerstest

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// blobsOfAHandler has a handler put, repeat, read and delete a blob.
func blobsOfAHandler(s *scene) {
	typ, name := s.named("placed"), s.named("scan")
	content := strings.Repeat("0123456789a", 200_000)
	s.subscribe("m", typ, event.Subscription{})
	m := s.manager("m", managers.Config{})
	reports := make(chan string, 1)
	managers.Handle(m, typ, func(ctx ctx, _ thing) (e effects, _ error) {
		first, err := managers.PutBlob(ctx, name, strings.NewReader(content), managers.BlobOptions{Type: "text/plain", TTL: time.Hour})
		if err != nil {
			return e, err
		}
		_, digest, _ := strings.CutLast(first.ID, "/")
		again, err := managers.PutBlob(ctx, name, strings.NewReader("not read"), managers.BlobOptions{SHA256: digest, TTL: time.Hour})
		if err != nil {
			return e, err
		}
		if _, err := managers.PutBlob(ctx, name, strings.NewReader(content), managers.BlobOptions{}); err != nil {
			return e, err
		}
		reader, err := managers.OpenBlob(ctx, first.ID)
		if err != nil {
			return e, err
		}
		read, err := io.ReadAll(reader)
		if err != nil {
			return e, err
		}
		if err := managers.DeleteBlob(ctx, first.ID); err != nil {
			return e, err
		}
		_, deleted := managers.OpenBlob(ctx, first.ID)
		reports <- fmt.Sprintf("%d %s, same %t, read %t, lasting %t, deleted %s",
			first.Size, first.Type, again == first, string(read) == content, reader.Info().Expires.IsZero(), event.CodeOf(deleted))
		return e, nil
	})
	s.run(m)
	s.append(typ, 1)
	if got, want := receive(s, reports), "2200000 text/plain, same true, read true, lasting true, deleted not_found"; got != want {
		s.Errorf("got  %s\nwant %s", got, want)
	}
}
