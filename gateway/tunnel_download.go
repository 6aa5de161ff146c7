package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/schema"
)

// download answers with a tunnel's output as the body. The tunnel has no input, and ends with the connection.
func (x *exchange) download(call tunnelCall) error {
	call.options.Key, call.options.After, call.resumes = "", 0, false
	newPatientWriter(x.w) // the handler may take long to attach
	t, detach, err := call.open(x.r.Context(), x.servedSite)
	if err != nil {
		return err
	}
	defer detach()
	defer breakOff(t)
	defer context.AfterFunc(x.r.Context(), func() { breakOff(t) })()
	_ = t.CloseSend() // if the tunnel has ended, its output tells
	file, err := t.File()
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return x.sendDownload(file, func(write func([]byte) error) error { return copyOutput(t, file.Size, write) })
}

// sendDownload answers with the bytes that content writes. It returns content's error only before the first write.
func (x *exchange) sendDownload(file schema.File, content func(write func([]byte) error) error) error {
	out := newPatientWriter(x.w)
	began := false
	err := content(func(data []byte) error {
		if !began {
			began = true
			setDownloadHeader(x.w.Header(), file)
		}
		return out.write(data)
	})
	if err == nil || !began {
		return err
	}
	if x.r.Context().Err() == nil {
		x.logger.Warn("download is incomplete", "request", x.id, "route", x.r.Pattern, "error", err)
	}
	panic(http.ErrAbortHandler) // the one way to tell the client that the body is not complete
}

// copyOutput writes the handler's messages, a JSON value as a line. size is their announced size, or 0. It calls
// write at least once unless it fails. The last bytes of the announced size wait for the handler's success,
// because with them the client takes the file as complete.
func copyOutput(t *tunnel, size int64, write func([]byte) error) error {
	var last []byte
	var total int64
	for m, err := range t.Receive() {
		if err != nil {
			return err
		}
		if m.Kind == schema.MessageJSON {
			m.Data = append(slices.Clip(m.Data), '\n')
		}
		if m.Kind == schema.MessageFile || len(m.Data) == 0 {
			continue
		}
		switch total += int64(len(m.Data)); {
		case size > 0 && total > size:
			return fmt.Errorf("the handler announced %d bytes, and sent more", size)
		case total == size:
			last = slices.Clone(m.Data)
		default:
			if err := write(m.Data); err != nil {
				return err
			}
		}
	}
	if err := t.Wait(); err != nil {
		return err
	}
	if total < size {
		return event.Errorf(event.CodeInternal, "the handler announced %d bytes, and sent %d", size, total)
	}
	return write(last)
}

// setDownloadHeader describes the file. Its content may come from a stranger, so a browser must never show
// it as a page of the site: it is an attachment, and is in a sandbox if a browser shows it anyway.
func setDownloadHeader(h http.Header, file schema.File) {
	h["Cache-Control"] = headers.NoStore
	h.Set("X-Accel-Buffering", "no") // nginx would hold the output back
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("Content-Type", headers.ContentBytes)
	if media, parameters, err := mime.ParseMediaType(file.Type); err == nil && headers.CleanType(media) == media {
		h.Set("Content-Type", mime.FormatMediaType(media, parameters))
	}
	h.Set("Content-Disposition", "attachment")
	if file.Name != "" {
		h.Set("Content-Disposition", headers.Attachment(headers.CleanName(file.Name)))
	}
	if file.Size > 0 {
		h.Set("Content-Length", strconv.FormatInt(file.Size, 10))
	}
	if len(h[headers.Expose]) > 0 {
		h.Add(headers.Expose, "Content-Disposition")
	}
}

// patientWriter writes an answer that has no time limit as a whole. The client must take limits.PaceBytes within
// each limits.BodyTime.
type patientWriter struct {
	w       http.ResponseWriter
	control *http.ResponseController
}

func newPatientWriter(w http.ResponseWriter) patientWriter {
	p := patientWriter{w, http.NewResponseController(w)}
	_ = p.control.SetWriteDeadline(time.Time{}) // not every writer has deadlines
	return p
}

func (p patientWriter) write(data []byte) error {
	defer func() { _ = p.control.SetWriteDeadline(time.Time{}) }()
	_ = p.control.SetWriteDeadline(time.Now().Add(limits.BodyTime))
	for piece := range slices.Chunk(data, limits.PaceBytes) {
		if _, err := p.w.Write(piece); err != nil {
			return err
		}
		_ = p.control.SetWriteDeadline(time.Now().Add(limits.BodyTime))
	}
	return p.control.Flush()
}
