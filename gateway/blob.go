package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/schema"
)

// blobPieceBytes is how much of a blob a download reads before it writes.
const blobPieceBytes = 256 << 10

// sendBlob answers with a blob as a download. The cluster has limits.AnswerTime for each piece.
func (x *exchange) sendBlob(rt *sitedef.Route) error {
	id, err := rt.Blob.Fill(x.fields.Part)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(x.r.Context())
	defer cancel()
	silence := time.AfterFunc(limits.AnswerTime, cancel)
	defer silence.Stop()
	blob, err := x.client.OpenBlob(ctx, id)
	if ctx.Err() != nil {
		return event.Errorf(event.CodeUnavailable, "the cluster has not sent blob %s in time", id)
	}
	if code := event.CodeOf(err); code == event.CodeNotFound || code == event.CodeInvalid {
		return event.Errorf(event.CodeNotFound, "there is no such file") // clients do not know the blob's name
	}
	if err != nil {
		return err
	}
	defer blob.Close()
	file := schema.File{Type: passiveType(blob.Info().Type), Size: blob.Info().Size}
	if x.r.Method == http.MethodHead {
		setDownloadHeader(x.w.Header(), file)
		return nil
	}
	return x.sendDownload(file, func(write func([]byte) error) error {
		return copyBlob(blob, func(piece []byte) error {
			silence.Stop() // a slow client has its own limit
			defer silence.Reset(limits.AnswerTime)
			return write(piece)
		})
	})
}

// copyBlob calls write at least once unless it fails. The reader withholds the end of a corrupt blob.
func copyBlob(blob io.Reader, write func([]byte) error) error {
	piece := make([]byte, blobPieceBytes)
	for {
		n, err := blob.Read(piece)
		isLast := errors.Is(err, io.EOF)
		if err == nil || isLast {
			err = write(piece[:n])
		}
		if err != nil || isLast {
			return err
		}
	}
}

// passiveType replaces the types of scripts and style sheets. A page can load those even from an attachment.
func passiveType(media string) string {
	if clean := headers.CleanType(media); strings.Contains(clean, "script") || clean == "text/css" || clean == "application/wasm" {
		return headers.ContentBytes
	}
	return media
}
