package gateway

import (
	"fmt"
	"os"
	"strings"

	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// Site is a web application: a folder whose files were read and checked. It does not change.
type Site struct {
	def  sitedef.Site
	root *os.Root // closed by the garbage collector, because a replaced site may still serve requests
}

// Name returns the name in site.yaml. The default is the name of the set in types.yaml, or else "site".
func (s *Site) Name() string { return s.def.Name }

// Version returns the digest of the site's files.
func (s *Site) Version() string { return s.def.Version }

// Load reads the site in a folder. If files have mistakes, the error is Faults with all of them.
func Load(dir string) (*Site, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open site: %w", err)
	}
	def, faults := sitedef.Load(root.FS(), pageFunctions, formatFunctions)
	if len(faults) > 0 {
		_ = root.Close() // it was only read
		return nil, faultsOf(faults)
	}
	return &Site{def: *def, root: root}, nil
}

// Fault is a mistake in a file of a site.
type Fault struct {
	File string // within the site's folder
	Line int    // 0: it is about the whole file
	Text string
}

// String returns the fault as FILE:LINE: TEXT.
func (f Fault) String() string {
	if f.Line == 0 {
		return f.File + ": " + f.Text
	}
	return fmt.Sprintf("%s:%d: %s", f.File, f.Line, f.Text)
}

// Faults are all mistakes of a site, by file and line.
type Faults []Fault

// Error returns each fault on a line.
func (f Faults) Error() string {
	lines := make([]string, len(f))
	for i, fault := range f {
		lines[i] = fault.String()
	}
	return strings.Join(lines, "\n")
}

func faultsOf(found sitedef.Faults) Faults {
	faults := make(Faults, len(found))
	for i, f := range found {
		faults[i] = Fault(f)
	}
	return faults
}
