package gateway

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
	"os"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/textfile"
)

// Parts of a site's folder.
const (
	siteFile   = "site.yaml"
	typesFile  = "types.yaml"
	pageFolder = "pages"
)

// unnamed is the name of a site whose files give it none.
const unnamed = "site"

// ownPath begins the paths that the gateway itself answers.
const ownPath = "/_edri/"

// maxFileBytes is the size of the largest file that is read as a whole: all but static ones.
const maxFileBytes = 4 << 20

// Site is a web application: a folder whose files were read and checked. It does not change.
type Site struct {
	def  definition
	root *os.Root // closed by the garbage collector, because a replaced site may still serve requests
}

// definition is the checked content of a site's folder. Nobody may change it after it is loaded.
type definition struct {
	name     string
	version  string
	defaults defaults.Version // for the gateway's own behaviour; its client and the workers have their own
	silence  string           // the codes of warnings, separated by commas

	types      map[string]*eventType
	pages      map[string]*page
	guard      *eventType // nil: everybody may do everything
	docs       bool       // the site describes its routes
	origins    origins
	takesFiles bool // a route has max_body
	routes     []*route
	assets     []*assets
	buckets    []bucket

	accounts       *accountSettings // nil: none. Otherwise guard stands for them, and is no type.
	errorPages     map[int]*page    // by status, or otherErrors
	reasons        ownReasons       // for wrong fields
	hasFormMethods bool             // a route has one of formMethods

	siteText  []byte   // site.yaml
	typesText []byte   // types.yaml
	workers   []worker // while the site is developed
}

// Name returns the name in site.yaml. The default is the name of the set in types.yaml, or else "site".
func (s *Site) Name() string { return s.def.name }

// Version returns the digest of the site's files.
func (s *Site) Version() string { return s.def.version }

// Load reads the site in a folder. If files have mistakes, the error is Faults with all of them.
func Load(dir string) (*Site, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open site: %w", err)
	}
	def, faults := load(root.FS(), pageFunctions, formatFunctions)
	if len(faults) > 0 {
		_ = root.Close() // it was only read
		return nil, faultsOf(faults)
	}
	return &Site{def: *def, root: root}, nil
}

// load returns the site in files, or else all of its faults. Its pages may call functions.
func load(files fs.FS, functions ...template.FuncMap) (*definition, fileFaults) {
	l := &loader{site: &definition{name: unnamed, origins: newOrigins()}, files: files, digest: sha256.New()}
	l.loadTypes()
	l.loadPages(functions)
	l.loadSite()
	if len(l.faults) > 0 {
		return nil, l.faults.sorted()
	}
	l.site.version = hex.EncodeToString(l.digest.Sum(nil))
	return l.site, nil
}

// loader reads a site and notes its faults.
type loader struct {
	site   *definition
	files  fs.FS
	digest hash.Hash // of the names and contents of all files
	kept   int64     // bytes of static files
	faults fileFaults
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
	text, ok := l.readText(siteFile, true)
	if !ok {
		return
	}
	l.site.siteText = text
	r := reader{siteFile, &l.faults}
	top := map[string]*yaml.Node{}
	for _, m := range r.members(r.parse(text), "name", "guard", "cors", "docs", "routes", "static", "buckets", "workers", "errors", "error_pages", "accounts", "silence", "defaults") {
		top[m.name] = m.value
		switch m.name {
		case "guard":
			l.site.guard = l.question(r, m.line, r.text(m))
		case "name":
			l.site.name = r.text(m)
			if err := event.CheckName("name", l.site.name); err != nil && l.site.name != "" {
				r.fault(m.line, "%s", event.AsError(err).Message)
			}
		case "defaults":
			version, err := defaults.Parse(r.text(m))
			if err != nil {
				r.fault(m.line, "%s", event.AsError(err).Message)
			}
			l.site.defaults = version
			for _, t := range l.site.types {
				t.keepsIndexes = version >= defaults.V07
			}
		case "silence":
			l.site.silence = strings.Join(r.texts(m), ",")
		case "cors":
			l.parseOrigins(r, m)
		case "buckets":
			l.parseBuckets(r, m)
		case "accounts":
			l.parseAccounts(r, m)
		case "errors":
			l.site.reasons = parseReasons(r, m)
		case "error_pages":
			l.parseErrorPages(r, m)
		case "docs":
			l.site.docs = r.flag(m)
		}
	}
	mux := http.NewServeMux()
	for _, m := range r.members(top["routes"]) {
		if route := l.parseRoute(r, m); route != nil {
			l.site.routes = append(l.site.routes, route)
			l.register(r, mux, route.line, route.pattern())
		}
	}
	l.addFrameRoutes()
	for _, m := range r.members(top["static"]) {
		if a := l.parseAssets(r, m); a != nil {
			l.site.assets = append(l.site.assets, a)
			l.register(r, mux, m.line, a.pattern())
		}
	}
	for _, m := range r.members(top["workers"]) {
		l.parseWorker(r, m)
	}
	l.completeAccounts(r)
	for _, route := range l.site.routes {
		l.findForm(r, route)
		route.checkboxes = l.site.checkboxesAt(route.path)
		l.site.hasFormMethods = l.site.hasFormMethods || slices.Contains(formMethods, route.method)
	}
	l.findLoginPage(r)
}

// register notes a fault if a pattern is wrong or in conflict with an earlier one.
func (l *loader) register(r reader, mux *http.ServeMux, line int, pattern string) {
	err := addPattern(mux, pattern, http.NotFoundHandler())
	if err == nil {
		return
	}
	isValid := addPattern(http.NewServeMux(), pattern, http.NotFoundHandler()) == nil
	for _, earlier := range l.site.routes {
		pair := http.NewServeMux()
		if isValid && earlier.line < line && addPattern(pair, earlier.pattern(), http.NotFoundHandler()) == nil &&
			addPattern(pair, pattern, http.NotFoundHandler()) != nil {
			r.fault(line, "%s conflicts with %s on line %d: a path can match both, and neither is more specific", pattern, earlier.pattern(), earlier.line)
			return
		}
	}
	r.fault(line, "%s: %v", pattern, err)
}

// addPattern adds a pattern to a mux, which panics if it refuses one.
func addPattern(mux *http.ServeMux, pattern string, h http.Handler) (err error) {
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
func (l *loader) question(r reader, line int, name string) *eventType {
	t := l.site.typeOf(name)
	if name != "" && !t.isUnrecorded() {
		r.fault(line, "%s must be in %s as {kind: request, recorded: false}, so that it never enters the history", name, typesFile)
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
