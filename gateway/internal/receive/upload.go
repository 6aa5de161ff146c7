package receive

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/spool"
	"github.com/edri-io/edri/managers"
)

// maxFiles is how many files a request may have.
const maxFiles = 100

// Upload holds the files of a request in the spool.
type Upload struct {
	spool   *spool.Spool
	file    *spool.File                  // nil: no file has come
	byField map[string][]managers.File   // in the client's order
	Content map[string]*io.SectionReader // by SHA-256
	// expected is the announced size of the body, or 0.
	expected int64
	count    int // of files
	// Stream and Key name the files in the cluster. The gateway sets them when it sends the request.
	Stream, Key string
}

// NewUpload returns an upload without files. expected is the announced size of the body, or 0.
func NewUpload(to *spool.Spool, expected int64) *Upload {
	return &Upload{spool: to, expected: expected}
}

// Size returns the bytes of all files. The upload must have a file.
func (u *Upload) Size() int64 { return u.file.Size() }

var errSlowBody = problems.Refusal{Status: http.StatusRequestTimeout, Detail: "the body arrived too slowly"}

// Close frees the spool. The upload may be nil.
func (u *Upload) Close() {
	if u != nil && u.file != nil {
		u.file.Close()
	}
}

// add spools a file of a field.
func (u *Upload) add(field, name, media string, content io.Reader) (err error) {
	u.count++
	if u.count > maxFiles {
		return eventdata.Invalid{{Detail: fmt.Sprintf("has more than %d files", maxFiles)}}
	}
	if u.file == nil {
		if u.file, err = u.spool.Create(u.expected); err != nil {
			return spoolError(err)
		}
		u.byField, u.Content = map[string][]managers.File{}, map[string]*io.SectionReader{}
	}
	start, digest, buffer := u.file.Size(), sha256.New(), make([]byte, 64<<10)
	for ended := false; !ended; {
		n := 0
		for n < len(buffer) && !ended { // a part comes in pieces of 4 KiB
			more, err := content.Read(buffer[n:])
			n, ended = n+more, err == io.EOF
			if err != nil && !ended {
				return BodyError(err)
			}
		}
		digest.Write(buffer[:n])
		if _, err := u.file.Write(buffer[:n]); err != nil {
			return spoolError(err)
		}
	}
	f := managers.File{Name: headers.CleanName(name), Type: headers.CleanType(media), Size: u.file.Size() - start, SHA256: hex.EncodeToString(digest.Sum(nil))}
	u.byField[field] = append(u.byField[field], f)
	u.Content[f.SHA256] = io.NewSectionReader(u.file, start, f.Size)
	return nil
}

func spoolError(err error) error {
	if errors.Is(err, spool.ErrFull) {
		return event.Errorf(event.CodeNoSpace, "%v", err)
	}
	return err
}

// BodyError explains why the body of an upload could not be read.
func BodyError(err error) error {
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		return event.TooLarge("body in bytes", large.Limit+1, large.Limit)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return errSlowBody
	}
	return event.Errorf(event.CodeInvalid, "the body is incomplete or malformed: %v", err)
}

// addUpload reads the body of a route that takes files: a multipart form, a raw file, or ordinary fields.
func (g *received) addUpload(r *http.Request, u *Upload) error {
	media, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	disposition := r.Header.Get("Content-Disposition")
	isFile := g.route.Raw || disposition != ""
	var err error
	switch {
	case !isFile && r.ContentLength == 0: // neither fields nor a file
	case !isFile && media == headers.ContentParts:
		// Package multipart takes the end of the body within a part's header for the end of the form.
		body := io.MultiReader(r.Body, strings.NewReader("\r\n"), noFinalBoundary{})
		err = g.spoolParts(multipart.NewReader(body, parameters["boundary"]), u)
		if err == nil { // net/http notices a client that leaves only after the end of the body
			if _, err = io.Copy(io.Discard, r.Body); err != nil {
				err = BodyError(err)
			}
		}
	case !isFile && (media == headers.ContentForm || media != "" && event.IsJSONType(media)):
		err = g.addBody(r)
		g.refuseForgedFiles()
	default:
		_, named, _ := mime.ParseMediaType(disposition)
		err = u.add(g.route.Request.RawField(), named["filename"], media, r.Body)
	}
	for _, name := range slices.Sorted(maps.Keys(u.byField)) {
		files := u.byField[name]
		if kinds := g.route.Request.ShapeOf(name).Kinds; len(files) > 1 || kinds.Has(eventdata.KindArray) && !kinds.Has(eventdata.KindObject) {
			g.add(name, eventdata.Field{Value: eventdata.JSON(files)})
		} else {
			g.add(name, eventdata.Field{Value: eventdata.JSON(files[0])})
		}
	}
	return err
}

// noFinalBoundary follows the body of a form. A complete form ends before it.
type noFinalBoundary struct{}

// Read implements io.Reader.
func (noFinalBoundary) Read([]byte) (int, error) {
	return 0, errors.New("the form's last boundary is missing")
}

// spoolParts reads a form. Its files go to the spool, and its other fields may have limits.MaxBody bytes together.
func (g *received) spoolParts(parts *multipart.Reader, u *Upload) error {
	values, size := url.Values{}, 0
	for range maxFields + 1 {
		part, err := parts.NextPart()
		if err == io.EOF {
			g.addAll(values)
			return nil
		}
		if err != nil {
			return BodyError(err)
		}
		name := part.FormName()
		if name == "" {
			return event.Errorf(event.CodeInvalid, "form: a part has no valid Content-Disposition with a name")
		}
		var text []byte
		_, disposition, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
		if fileName, isFile := disposition["filename"]; isFile {
			err = u.addPart(name, fileName, part)
		} else if text, err = io.ReadAll(io.LimitReader(part, int64(limits.MaxBody-size+1))); err != nil {
			err = BodyError(err)
		} else {
			values.Add(name, string(text))
		}
		if err != nil {
			return err
		}
		size += len(name) + len(text)
		if size > limits.MaxBody {
			return event.TooLarge("fields other than files, in bytes", int64(size), limits.MaxBody)
		}
	}
	return eventdata.Invalid{{Detail: fmt.Sprintf("has more than %d fields", maxFields)}}
}

// formEscapes are how browsers write a quote and line breaks in the name of a file.
var formEscapes = strings.NewReplacer("%22", `"`, "%0D", "\r", "%0A", "\n")

// addPart spools the file of a form. An input without a chosen file has neither a name nor content.
func (u *Upload) addPart(field, name string, part *multipart.Part) error {
	var first [1]byte
	n, err := io.ReadFull(part, first[:])
	if err != nil && err != io.EOF {
		return BodyError(err)
	}
	if n == 0 && name == "" {
		return nil
	}
	return u.add(field, formEscapes.Replace(name), part.Header.Get("Content-Type"), io.MultiReader(strings.NewReader(string(first[:n])), part))
}

// refuseForgedFiles refuses values in JSON that look like the description of a file. Handlers must be
// able to trust its size and digest. Decoders of Go ignore the case of names.
func (g *received) refuseForgedFiles() {
	for _, name := range g.fields.Names() {
		if g.fields[name].Value == nil || slices.Contains(g.route.OwnNames(), name) {
			continue
		}
		var items []json.RawMessage
		if json.Unmarshal(g.fields[name].Value, &items) != nil {
			items = []json.RawMessage{g.fields[name].Value}
		}
		if slices.ContainsFunc(items, func(item json.RawMessage) bool {
			var file struct{ SHA256 json.RawMessage }
			return json.Unmarshal(item, &file) == nil && file.SHA256 != nil
		}) {
			g.refuse(eventdata.PointerTo(name), "must be sent as a file")
		}
	}
}

// HasFiles reports whether any file has come. The upload may be nil.
func (u *Upload) HasFiles() bool { return u != nil && len(u.Content) > 0 }
