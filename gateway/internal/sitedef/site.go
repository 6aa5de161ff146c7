package sitedef

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/cors"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/reasons"
	"github.com/edri-io/edri/gateway/internal/static"
	"github.com/edri-io/edri/gateway/internal/templates"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/textfile"
	"github.com/edri-io/edri/schema/check"
)

// Parts of a site's folder.
const (
	SiteFile   = "site.yaml"
	TypesFile  = "types.yaml"
	pageFolder = "pages"
)

// Unnamed is the name of a site whose files give it none.
const Unnamed = "site"

// OwnPath begins the paths that the gateway itself answers.
const OwnPath = "/_edri/"

// maxFileBytes is the size of the largest file that is read as a whole: all but static ones.
const maxFileBytes = 4 << 20

// Site is the checked content of a site's folder. Nobody may change it after it is loaded.
type Site struct {
	Name    string
	Version string
	Silence string // the codes of warnings, separated by commas

	types      map[string]*eventdata.Type
	pages      map[string]*templates.Page
	Guard      *eventdata.Type // nil: everybody may do everything
	Docs       bool            // the site describes its routes
	Origins    cors.Origins
	TakesFiles bool // a route has max_body
	Routes     []*Route
	Assets     []*static.Folder
	Buckets    []Bucket

	Accounts       *Accounts               // nil: none. Otherwise guard stands for them, and is no type.
	ErrorPages     map[int]*templates.Page // by status, or OtherErrors
	Reasons        reasons.Custom          // for wrong fields
	HasFormMethods bool                    // a route has one of FormMethods

	SiteText  []byte   // site.yaml
	TypesText []byte   // types.yaml
	Workers   []Worker // while the site is developed
}

// Load returns the site in files, or else all of its faults. Its pages may call functions.
func Load(files fs.FS, functions ...template.FuncMap) (*Site, Faults) {
	l := &loader{site: &Site{Name: Unnamed, Origins: cors.New()}, files: files, digest: sha256.New()}
	l.loadTypes()
	l.loadPages(functions)
	l.loadSite()
	if len(l.faults) > 0 {
		return nil, l.faults.sorted()
	}
	l.site.Version = hex.EncodeToString(l.digest.Sum(nil))
	return l.site, nil
}

// loader reads a site and notes its faults.
type loader struct {
	site   *Site
	files  fs.FS
	digest hash.Hash // of the names and contents of all files
	kept   int64     // bytes of static files
	faults Faults
}

// read returns a file, which counts for the site's version.
func (l *loader) read(name string) ([]byte, error) {
	f, err := l.files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err == nil && len(text) > maxFileBytes {
		err = fmt.Errorf("has more than %d bytes", maxFileBytes)
	}
	fmt.Fprintf(l.digest, "%d %s %d ", len(name), name, len(text))
	l.digest.Write(text)
	return text, err
}

// readText returns a file in UTF-8, or notes a fault and reports false. A missing file is a fault only
// if it is required.
func (l *loader) readText(name string, required bool) ([]byte, bool) {
	text, err := l.read(name)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	switch {
	case err == nil:
		return text, true
	case !errors.Is(err, fs.ErrNotExist):
		l.faults.add(name, 0, "%v", err)
	case required:
		l.faults.add(name, 0, "is missing")
	}
	return nil, false
}

// loadSite reads site.yaml, after the types and pages that it names.
func (l *loader) loadSite() {
	text, ok := l.readText(SiteFile, true)
	if !ok {
		return
	}
	l.site.SiteText = text
	r := reader{SiteFile, &l.faults}
	top := map[string]*yaml.Node{}
	for _, m := range r.members(r.parse(text), "name", "guard", "cors", "docs", "routes", "static", "buckets", "workers", "errors", "error_pages", "accounts", "silence", "defaults") {
		top[m.name] = m.value
		switch m.name {
		case "guard":
			l.site.Guard = l.question(r, m.line, r.text(m))
		case "name":
			l.site.Name = r.text(m)
			if err := event.CheckName("name", l.site.Name); err != nil && l.site.Name != "" {
				r.fault(m.line, "%s", event.AsError(err).Message)
			}
		case "defaults":
			if err := defaults.Check(r.text(m)); err != nil {
				r.fault(m.line, "%s", event.AsError(err).Message)
			}
		case "silence":
			l.site.Silence = strings.Join(r.texts(m), ",")
		case "cors":
			l.parseOrigins(r, m)
		case "buckets":
			l.parseBuckets(r, m)
		case "accounts":
			l.parseAccounts(r, m)
		case "errors":
			l.site.Reasons = parseReasons(r, m)
		case "error_pages":
			l.parseErrorPages(r, m)
		case "docs":
			l.site.Docs = r.flag(m)
		}
	}
	mux := http.NewServeMux()
	for _, m := range r.members(top["routes"]) {
		if route := l.parseRoute(r, m); route != nil {
			l.site.Routes = append(l.site.Routes, route)
			l.register(r, mux, route.line, route.Pattern())
		}
	}
	l.addFrameRoutes()
	for _, m := range r.members(top["static"]) {
		if a := l.parseAssets(r, m); a != nil {
			l.site.Assets = append(l.site.Assets, a)
			l.register(r, mux, m.line, a.Pattern())
		}
	}
	for _, m := range r.members(top["workers"]) {
		l.parseWorker(r, m)
	}
	l.completeAccounts(r)
	for _, route := range l.site.Routes {
		l.findForm(r, route)
		route.Checkboxes = l.site.checkboxesAt(route.Path)
		l.site.HasFormMethods = l.site.HasFormMethods || slices.Contains(FormMethods, route.Method)
	}
	l.findLoginPage(r)
}

// register notes a fault if a pattern is wrong or in conflict with an earlier one.
func (l *loader) register(r reader, mux *http.ServeMux, line int, pattern string) {
	err := AddPattern(mux, pattern, http.NotFoundHandler())
	if err == nil {
		return
	}
	isValid := AddPattern(http.NewServeMux(), pattern, http.NotFoundHandler()) == nil
	for _, earlier := range l.site.Routes {
		pair := http.NewServeMux()
		if isValid && earlier.line < line && AddPattern(pair, earlier.Pattern(), http.NotFoundHandler()) == nil &&
			AddPattern(pair, pattern, http.NotFoundHandler()) != nil {
			r.fault(line, "%s conflicts with %s on line %d: a path can match both, and neither is more specific", pattern, earlier.Pattern(), earlier.line)
			return
		}
	}
	r.fault(line, "%s: %v", pattern, err)
}

// AddPattern adds a pattern to a mux, which panics if it refuses one.
func AddPattern(mux *http.ServeMux, pattern string, h http.Handler) (err error) {
	defer func() {
		if refused := recover(); refused != nil {
			text := fmt.Sprint(refused)
			_, reason, found := strings.Cut(text, ": ") // after "parsing PATTERN"
			if !found {
				reason = text
			}
			err = fmt.Errorf("%s", reason)
		}
	}()
	mux.Handle(pattern, h)
	return nil
}

// question returns the type of a request that is only a question: it has no effect and enters no history.
func (l *loader) question(r reader, line int, name string) *eventdata.Type {
	t := l.site.TypeOf(name)
	if name != "" && !t.IsUnrecorded() {
		r.fault(line, "%s must be in %s as {kind: request, recorded: false}, so that it never enters the history", name, TypesFile)
	}
	return t
}

// walk calls f with the files below a folder, in the order of their names. Files and folders whose names
// begin with a point are left out.
func (l *loader) walk(dir string, f func(name string)) error {
	return fs.WalkDir(l.files, dir, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case strings.HasPrefix(path.Base(name), ".") && name != dir && d.IsDir():
			return fs.SkipDir
		case !strings.HasPrefix(path.Base(name), ".") && !d.IsDir():
			f(name)
		}
		return nil
	})
}

// parseOrigins reads the list cors of site.yaml.
func (l *loader) parseOrigins(r reader, m member) {
	for _, origin := range r.texts(m) {
		if !l.site.Origins.Add(origin) {
			r.fault(m.line, `cors: %q must be "*" or an origin in lowercase without a path, such as https://app.example.com`, origin)
		}
	}
}

// loadTypes reads types.yaml, if the site has one.
func (l *loader) loadTypes() {
	l.site.types = map[string]*eventdata.Type{}
	text, ok := l.readText(TypesFile, false)
	if !ok {
		return
	}
	file, err := check.Parse(TypesFile, text)
	if err != nil {
		l.faults.AddFrom(TypesFile, event.AsError(err).Message)
		return
	}
	l.site.Name, l.site.TypesText = file.Set, text
	for _, t := range file.Types {
		l.site.types[t.Name()] = eventdata.NewType(t)
	}
}

// TypeOf returns a type by its name, also one that types.yaml does not have.
func (s *Site) TypeOf(name string) *eventdata.Type {
	if t := s.types[name]; t != nil {
		return t
	}
	return &eventdata.Type{Name: name, Open: true}
}
