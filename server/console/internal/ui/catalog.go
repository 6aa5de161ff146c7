package ui

import (
	"net/http"
)

// Catalog has all pages, downloads and actions. The sections fill it at the start, and it is only read afterwards.
type Catalog struct {
	Pages     map[string]Page     // by path
	Downloads map[string]Download // by name
	Actions   map[string]Action   // by name
}

// NewCatalog returns an empty catalog.
func NewCatalog() *Catalog {
	return &Catalog{Pages: map[string]Page{}, Downloads: map[string]Download{}, Actions: map[string]Action{}}
}

// AddPage serves a page at its path.
func (c *Catalog) AddPage(p Page) { c.Pages[p.Path] = p }

// AddDownload serves a file at "download/NAME".
func (c *Catalog) AddDownload(name string, d Download) { c.Downloads[name] = d }

// AddAction lets buttons name an action.
func (c *Catalog) AddAction(a Action) { c.Actions[a.Name] = a }

// Page is what one path shows.
type Page struct {
	Path     string // after Base
	Template string // the file in templates/, without ".html"
	Section  string // the path of the navigation's entry that the page belongs to
	// Load returns the template's Data. An error becomes its picture.
	Load func(*Visit) (any, error)
}

// Download writes a file. It sets the content type, and may take any time.
type Download func(v *Visit, w http.ResponseWriter) error

// Redirect is the error by which Load sends the browser to another address.
type Redirect string

func (r Redirect) Error() string { return "see " + string(r) }
