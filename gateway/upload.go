package gateway

import (
	"cmp"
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
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/spool"
	"github.com/edri-io/edri/managers"
)

const (
	contentBytes = "application/octet-stream"
	// paceBytes of an upload must arrive within each bodyTime.
	paceBytes = 32 << 10
	// maxNameBytes limits a file's name and its media type.
	maxNameBytes = 255
	// unnamedFile replaces a file name that is empty or has only dots.
	unnamedFile = "file"
	// defaultFileField gets a raw body, unless the type has exactly one field for objects.
	defaultFileField = "file"
	// maxFiles is how many files a request may have.
	maxFiles = 100

	defaultSpoolBytes = 10 << 30
	// diskTempDir is the default spool, because /tmp is often in memory.
	diskTempDir = "/var/tmp"
)

// upload holds the files of a request in the spool.
type upload struct {
	spool   *spool.Spool
	file    *spool.File                  // nil: no file has come
	byField map[string][]managers.File   // in the client's order
	content map[string]*io.SectionReader // by SHA-256
	// expected is the announced size of the body, or 0.
	expected int64
	count    int // of files
	// stream and key name the files in the cluster. See markFiles.
	stream, key string
}

// newUpload returns an upload without files. expected is the announced size of the body, or 0.
func newUpload(to *spool.Spool, expected int64) *upload {
	return &upload{spool: to, expected: expected}
}

// size returns the bytes of all files. The upload must have a file.
func (u *upload) size() int64 { return u.file.Size() }

// parseMaxBody reads the option that lets a route take files.
func (l *loader) parseMaxBody(r reader, made *route, m member) {
	size, err := event.ParseSize(r.text(m))
	if err != nil || size <= 0 {
		r.fault(m.line, "max_body must be a size, such as 20MiB or 5GiB")
	}
	made.maxBody, l.site.takesFiles = size, true
}

// newSpool returns the spool that the options describe.
func newSpool(o Options) *spool.Spool {
	dir := o.Spool
	if dir == "" {
		dir = os.TempDir()
		if info, err := os.Stat(diskTempDir); err == nil && info.IsDir() && os.Getenv("TMPDIR") == "" {
			dir = diskTempDir
		}
	}
	return spool.New(dir, cmp.Or(o.SpoolQuota, defaultSpoolBytes), o.SpoolReserve)
}

// beginUpload prepares the request if its route takes files. The client may send for as long as it keeps
// the pace.
func (x *exchange) beginUpload(rt *route) error {
	if rt.maxBody == 0 {
		return nil
	}
	if x.r.ContentLength > rt.maxBody {
		return event.TooLarge("body in bytes", x.r.ContentLength, rt.maxBody)
	}
	x.upload = newUpload(x.spool, max(x.r.ContentLength, 0))
	if x.r.Body != http.NoBody {
		x.r = x.r.WithContext(x.r.Context()) // a copy: net/http needs its own body
		x.r.Body = &pacedBody{ReadCloser: http.MaxBytesReader(x.w, x.r.Body, rt.maxBody), control: http.NewResponseController(x.w)}
	}
	return nil
}

// pacedBody moves the connection's deadlines while the body arrives.
type pacedBody struct {
	io.ReadCloser
	control *http.ResponseController
	due     int // bytes that must arrive by the deadline
	ended   bool
}

// Read implements io.Reader.
func (b *pacedBody) Read(p []byte) (int, error) {
	if b.due <= 0 && !b.ended { // after the end, a read deadline would cancel the request
		b.due = paceBytes
		_ = b.control.SetReadDeadline(time.Now().Add(bodyTime)) // not every writer has deadlines
		_ = b.control.SetWriteDeadline(time.Now().Add(sendTime))
	}
	n, err := b.ReadCloser.Read(p)
	b.due, b.ended = b.due-n, b.ended || err != nil
	return n, err
}

var errSlowBody = refusal{http.StatusRequestTimeout, "the body arrived too slowly"}

// close frees the spool. The upload may be nil.
func (u *upload) close() {
	if u != nil && u.file != nil {
		u.file.Close()
	}
}

// add spools a file of a field.
func (u *upload) add(field, name, media string, content io.Reader) (err error) {
	u.count++
	if u.count > maxFiles {
		return invalid{{Detail: fmt.Sprintf("has more than %d files", maxFiles)}}
	}
	if u.file == nil {
		if u.file, err = u.spool.Create(u.expected); err != nil {
			return spoolError(err)
		}
		u.byField, u.content = map[string][]managers.File{}, map[string]*io.SectionReader{}
	}
	start, digest, buffer := u.file.Size(), sha256.New(), make([]byte, 64<<10)
	for ended := false; !ended; {
		n := 0
		for n < len(buffer) && !ended { // a part comes in pieces of 4 KiB
			more, err := content.Read(buffer[n:])
			n, ended = n+more, err == io.EOF
			if err != nil && !ended {
				return bodyError(err)
			}
		}
		digest.Write(buffer[:n])
		if _, err := u.file.Write(buffer[:n]); err != nil {
			return spoolError(err)
		}
	}
	f := managers.File{Name: cleanName(name), Type: cleanType(media), Size: u.file.Size() - start, SHA256: hex.EncodeToString(digest.Sum(nil))}
	u.byField[field] = append(u.byField[field], f)
	u.content[f.SHA256] = io.NewSectionReader(u.file, start, f.Size)
	return nil
}

func spoolError(err error) error {
	if errors.Is(err, spool.ErrFull) {
		return event.Errorf(event.CodeNoSpace, "%v", err)
	}
	return err
}

// bodyError explains why the body of an upload could not be read.
func bodyError(err error) error {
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
func (g *received) addUpload(r *http.Request, u *upload) error {
	media, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	disposition := r.Header.Get("Content-Disposition")
	isFile := g.route.raw || disposition != ""
	var err error
	switch {
	case !isFile && r.ContentLength == 0: // neither fields nor a file
	case !isFile && media == contentParts:
		// Package multipart takes the end of the body within a part's header for the end of the form.
		body := io.MultiReader(r.Body, strings.NewReader("\r\n"), noFinalBoundary{})
		err = g.spoolParts(multipart.NewReader(body, parameters["boundary"]), u)
		if err == nil { // net/http notices a client that leaves only after the end of the body
			if _, err = io.Copy(io.Discard, r.Body); err != nil {
				err = bodyError(err)
			}
		}
	case !isFile && (media == contentForm || media != "" && event.IsJSONType(media)):
		err = g.addBody(r)
		g.refuseForgedFiles()
	default:
		_, named, _ := mime.ParseMediaType(disposition)
		err = u.add(g.route.request.rawField(), named["filename"], media, r.Body)
	}
	for _, name := range slices.Sorted(maps.Keys(u.byField)) {
		files := u.byField[name]
		if kinds := g.route.request.shapeOf(name).kinds; len(files) > 1 || kinds.has(kindArray) && !kinds.has(kindObject) {
			g.add(name, field{value: encoded(files)})
		} else {
			g.add(name, field{value: encoded(files[0])})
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

// spoolParts reads a form. Its files go to the spool, and its other fields may have maxBody bytes together.
func (g *received) spoolParts(parts *multipart.Reader, u *upload) error {
	values, size := url.Values{}, 0
	for range maxFields + 1 {
		part, err := parts.NextPart()
		if err == io.EOF {
			g.addAll(values)
			return nil
		}
		if err != nil {
			return bodyError(err)
		}
		name := part.FormName()
		if name == "" {
			return event.Errorf(event.CodeInvalid, "form: a part has no valid Content-Disposition with a name")
		}
		var text []byte
		_, disposition, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
		if fileName, isFile := disposition["filename"]; isFile {
			err = u.addPart(name, fileName, part)
		} else if text, err = io.ReadAll(io.LimitReader(part, int64(maxBody-size+1))); err != nil {
			err = bodyError(err)
		} else {
			values.Add(name, string(text))
		}
		if err != nil {
			return err
		}
		size += len(name) + len(text)
		if size > maxBody {
			return event.TooLarge("fields other than files, in bytes", int64(size), maxBody)
		}
	}
	return invalid{{Detail: fmt.Sprintf("has more than %d fields", maxFields)}}
}

// formEscapes are how browsers write a quote and line breaks in the name of a file.
var formEscapes = strings.NewReplacer("%22", `"`, "%0D", "\r", "%0A", "\n")

// addPart spools the file of a form. An input without a chosen file has neither a name nor content.
func (u *upload) addPart(field, name string, part *multipart.Part) error {
	var first [1]byte
	n, err := io.ReadFull(part, first[:])
	if err != nil && err != io.EOF {
		return bodyError(err)
	}
	if n == 0 && name == "" {
		return nil
	}
	return u.add(field, formEscapes.Replace(name), part.Header.Get("Content-Type"), io.MultiReader(strings.NewReader(string(first[:n])), part))
}

// refuseForgedFiles refuses values in JSON that look like the description of a file. Handlers must be
// able to trust its size and digest. Decoders of Go ignore the case of names.
func (g *received) refuseForgedFiles() {
	for _, name := range g.fields.names() {
		if g.fields[name].value == nil || slices.Contains(g.route.ownNames(), name) {
			continue
		}
		var items []json.RawMessage
		if json.Unmarshal(g.fields[name].value, &items) != nil {
			items = []json.RawMessage{g.fields[name].value}
		}
		if slices.ContainsFunc(items, func(item json.RawMessage) bool {
			var file struct{ SHA256 json.RawMessage }
			return json.Unmarshal(item, &file) == nil && file.SHA256 != nil
		}) {
			g.refuse(pointerTo(name), "must be sent as a file")
		}
	}
}

// fileFields returns the fields of a type that can take files.
func (t *eventType) fileFields() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(t.properties)) {
		if s := t.properties[name]; s.kinds.has(kindObject) || s.items.has(kindObject) {
			names = append(names, name)
		}
	}
	return names
}

// rawField returns the field that gets a raw body.
func (t *eventType) rawField() string {
	if names := t.fileFields(); len(names) == 1 {
		return names[0]
	}
	return defaultFileField
}

// cleanName returns the last part of a path, without characters that control a terminal or reverse the
// text. It keeps the end of a long name, which has the extension.
func cleanName(name string) string {
	name = strings.Map(func(c rune) rune {
		if unicode.IsControl(c) || unicode.Is(unicode.Bidi_Control, c) {
			return -1
		}
		return c
	}, strings.ToValidUTF8(name[strings.LastIndexAny(name, `/\`)+1:], "\uFFFD"))
	for len(name) > maxNameBytes {
		_, size := utf8.DecodeRuneInString(name)
		name = name[size:]
	}
	if strings.Trim(name, ".") == "" {
		return unnamedFile
	}
	return name
}

// cleanType returns a media type in lowercase, without its parameters.
func cleanType(text string) string {
	media, _, _ := mime.ParseMediaType(text)
	if len(media) > maxNameBytes || !strings.Contains(media, "/") {
		media = ""
	}
	return cmp.Or(media, contentBytes)
}
