package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/spelling"
	"github.com/edri-io/edri/internal/pki"
)

// Sources are the places from which settings are read.
type Sources struct {
	// Flags are the settings given on the command line, by name.
	Flags map[string]string
	// LookupEnv is os.LookupEnv. A variable that is set but empty counts as not set, since
	// deployment templates often leave variables empty.
	LookupEnv func(string) (string, bool)
	// File is the path of the YAML file; empty: EDRI_CONFIG, else none.
	File string
	// Preset are values that replace defaults, by name.
	Preset map[string]string
}

// FileEnv is the environment variable that names the YAML file.
const FileEnv = "EDRI_CONFIG"

// Effective is the configuration and where each of its values came from.
type Effective struct {
	Config
	// File is the path of the YAML file that was read; empty: none.
	File string
	// origins has, by setting, "flag --NAME", "env EDRI_NAME", "FILE:LINE",
	// "preset" or "default".
	origins map[string]string
}

// Origin says where the value of a setting came from.
func (e *Effective) Origin(setting string) string { return e.origins[setting] }

// given is a value and the place where it stands.
type given struct {
	value, origin string
}

// Load reads all settings and checks them. Its errors match ErrConfig and say where the wrong value
// came from.
func Load(src Sources) (*Effective, error) {
	e, err := Read(src)
	if err == nil {
		err = e.Check()
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Read is like Load, but accepts missing or conflicting settings, so that they can be shown.
// Effective.Check reports such problems.
func Read(src Sources) (*Effective, error) {
	e, err := read(src)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return e, nil
}

// Check returns an error if a node cannot run with the settings.
func (e *Effective) Check() error {
	problems := e.check()
	if len(problems) == 0 {
		return nil
	}
	err := ErrConfig
	separator := ": "
	for _, p := range problems {
		err = fmt.Errorf("%w%s%s (%s): %w", err, separator, p.setting, e.place(p.setting), p.err)
		separator = "; "
	}
	return err
}

func read(src Sources) (*Effective, error) {
	if src.LookupEnv == nil {
		src.LookupEnv = func(string) (string, bool) { return "", false }
	}
	e := &Effective{File: src.File, origins: make(map[string]string, len(settings))}
	if e.File == "" {
		e.File, _ = src.LookupEnv(FileEnv)
	}
	var inFile file
	if e.File != "" {
		var err error
		if inFile, err = readFile(e.File); err != nil {
			return nil, err
		}
	}
	e.Workers, e.Links = inFile.workers, inFile.links
	for name := range src.Flags {
		if !isSetting(name) {
			return nil, fmt.Errorf("flag --%s is not a setting", name)
		}
	}
	for _, s := range settings {
		g := src.find(s, inFile.settings)
		e.origins[s.Name] = g.origin
		if g.value == "" && g.value == s.Default {
			continue
		}
		if err := s.set(&e.Config, g.value); err != nil {
			return nil, fmt.Errorf("%s (%s): %w", s.Name, g.origin, err)
		}
	}
	e.Limits.Name = event.MaxNameBytes
	return e, nil
}

// place says where a setting stands, or where it could.
func (e *Effective) place(setting string) string {
	for _, s := range settings {
		if s.Name == setting && s.Default == "" && e.origins[setting] == "default" {
			return fmt.Sprintf("--%s, %s or in the file", setting, s.Env())
		}
	}
	return e.origins[setting]
}

// find returns the value that counts.
func (src Sources) find(s Setting, inFile map[string]given) given {
	if v, ok := src.Flags[s.Name]; ok {
		return given{v, "flag --" + s.Name}
	}
	if v, _ := src.LookupEnv(s.Env()); v != "" && !(s.Name == tlsSetting && IsClients(v)) {
		return given{v, "env " + s.Env()}
	}
	if g, ok := inFile[s.Name]; ok {
		return g
	}
	if v, ok := src.Preset[s.Name]; ok {
		return given{v, "preset"}
	}
	return given{s.Default, "default"}
}

// tlsSetting shares its variable with the command line.
const tlsSetting = "tls"

// IsClients reports whether a folder of certificates is a client's, and so not meant for a node.
func IsClients(dir string) bool {
	files, err := pki.In(dir)
	return err == nil && files == pki.FilesOf(dir, pki.Client)
}

// Misspelt returns a warning for each EDRI_ variable that looks like a misspelled setting, and
// would otherwise be silently ignored. environ has the format of os.Environ.
func Misspelt(environ []string) []string {
	var found []string
	for _, variable := range environ {
		name, _, _ := strings.Cut(variable, "=")
		rest, ok := strings.CutPrefix(name, "EDRI_")
		if !ok || name == FileEnv || slices.ContainsFunc(settings, func(s Setting) bool { return s.Env() == name }) {
			continue
		}
		if like := nearest(rest); like != "" {
			found = append(found, fmt.Sprintf("%s is no setting's variable and has no effect (is it %s?)", name, Setting{Name: like}.Env()))
		}
	}
	return found
}

func isSetting(name string) bool {
	return slices.ContainsFunc(settings, func(s Setting) bool { return s.Name == name })
}

// nearest returns the setting whose name is most like the unknown one, or "".
func nearest(unknown string) string {
	names := make([]string, len(settings))
	for i, s := range settings {
		names[i] = s.Name
	}
	if like := spelling.Nearest(strings.ToLower(strings.ReplaceAll(unknown, "_", "-")), names, 2); len(like) > 0 {
		return like[0]
	}
	return ""
}

var errNoValue = errors.New("has no value")
