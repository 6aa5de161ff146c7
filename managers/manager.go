package managers

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
)

// Bounds and defaults of a Config.
const (
	DefaultTimeout = 30 * time.Second
	DefaultGrace   = 5 * time.Second

	maxConcurrency = 10_000
	defaultTunnels = 1000
	maxTunnels     = 100_000
	maxTimeout     = 24 * time.Hour
)

// ErrSuperseded is returned by Manager.Run once the subscription has a newer version than the
// manager's. The newer manager takes over. The old one has settled or given back its deliveries.
var ErrSuperseded = errors.New("superseded by a newer version of the manager")

// ErrDeleted is returned by Manager.Run if somebody has deleted the subscription that Run made. Let the program's other
// managers go on. Another call of Run would create the subscription anew, and handle all its events again.
var ErrDeleted = errors.New("its subscription was deleted")

// Config says how a manager consumes. The zero Config handles one event at a time.
type Config struct {
	// Subscription tunes the manager's subscription. Name is the manager's if it is empty. Filter
	// selects among the events of the handled types. Raise Version with every change of this config
	// or of the types. The newest version wins, and Run of older managers returns ErrSuperseded.
	Subscription event.Subscription
	// Start is where the subscription begins when it is made; default: at the first event.
	Start Start
	// Existing uses an existing subscription without changing it. Only Subscription.Name is used.
	Existing bool
	// Concurrency is how many events are handled at a time, each on a goroutine; at most 10,000.
	// The default is 1, or as many as the manager's processes accept.
	Concurrency int
	// Tunnels is how many tunnels are served at a time, beside Concurrency; default 1,000, at most
	// 100,000. A further opening event fails its attempt, and comes again.
	Tunnels int
	// Timeout of each handler; default 30 s, at most 24 h. Each read of an uploaded file starts it anew.
	Timeout time.Duration
	// Grace is how long handlers may continue after the context of Run ends; default 5 s.
	Grace time.Duration
	// Member names this member of the subscription; default host name and process id.
	Member string
	// Source of the events that handlers make without one; default "/subscriptions/"
	// and the name of the subscription, escaped.
	Source string
	// Logger gets the failures, which the program would not see otherwise; default slog.Default().
	Logger *slog.Logger
	// Silence lists the codes of warnings that are not logged, separated by commas; see docs/reference/warnings.md.
	Silence string
	// Around is the middleware around each Go handler, outermost first. It does not wrap processes.
	Around []Middleware
	// Defaults is the oldest release whose behavior the program needs, such as "0.7"; see client.Config.
	Defaults string
}

// Manager handles the events of one durable subscription. Register its handlers, then call Run.
// Several calls of Run may be active at the same time.
type Manager struct {
	name      string
	cfg       Config
	handlers  map[string]handler
	tunnels   map[string]tunnelHandler // by type; "": of all other types
	processes []processRoute
	err       error // the first of Handle and HandleProcess
	killed    bool  // under living.mu
}

// New returns a manager without handlers.
func New(name string, cfg Config) (*Manager, error) {
	if err := event.CheckName("manager", name); err != nil {
		return nil, err
	}
	cfg.Subscription.Name = cmp.Or(cfg.Subscription.Name, name)
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, fmt.Errorf("manager %s: %w", name, err)
	}
	return &Manager{name: name, cfg: cfg, handlers: make(map[string]handler), tunnels: make(map[string]tunnelHandler)}, nil
}

// Name returns the manager's name.
func (m *Manager) Name() string { return m.name }

func (cfg Config) normalised() (Config, error) {
	if err := defaults.Check(cfg.Defaults); err != nil {
		return cfg, err
	}
	if _, err := cfg.Subscription.Normalised(); err != nil {
		return cfg, err
	}
	if _, err := filter.ParseWhere(cfg.Subscription.Where, time.Time{}); err != nil {
		return cfg, err
	}
	if cfg.Concurrency < 0 || cfg.Concurrency > maxConcurrency {
		return cfg, event.Errorf(event.CodeInvalid, "concurrency %d must be between 0 and %d", cfg.Concurrency, maxConcurrency)
	}
	if cfg.Tunnels < 0 || cfg.Tunnels > maxTunnels {
		return cfg, event.Errorf(event.CodeInvalid, "tunnels %d must be between 0 and %d", cfg.Tunnels, maxTunnels)
	}
	cfg.Tunnels = cmp.Or(cfg.Tunnels, defaultTunnels)
	cfg.Timeout = cmp.Or(cfg.Timeout, DefaultTimeout)
	cfg.Grace = cmp.Or(cfg.Grace, DefaultGrace)
	if cfg.Timeout < 0 || cfg.Timeout > maxTimeout {
		return cfg, event.Errorf(event.CodeInvalid, "timeout %v must be between 0 and %v", cfg.Timeout, maxTimeout)
	}
	if cfg.Grace < 0 {
		return cfg, event.Errorf(event.CodeInvalid, "grace %v is negative; use 0 for the default", cfg.Grace)
	}
	if cfg.Member == "" {
		host, _ := os.Hostname() // only a name for people
		cfg.Member = fmt.Sprintf("%s/%d", host, os.Getpid())
	}
	if cfg.Source == "" {
		cfg.Source = "/subscriptions/" + url.PathEscape(cfg.Subscription.Name)
	}
	probe := event.Event{ID: "probe", Source: cfg.Source, Type: "probe"}
	if err := probe.Validate(); err != nil {
		return cfg, err
	}
	warnings.SilenceInProcess(cfg.Silence)
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	return cfg, nil
}

// subscription returns the definition, which selects the types that have handlers.
func (m *Manager) subscription() (event.Subscription, error) {
	s := m.cfg.Subscription
	if m.err != nil {
		return s, m.err
	}
	types, all := m.types()
	switch {
	case all:
	case len(types) == 0:
		return s, event.Errorf(event.CodeInvalid, "has no handler; call Handle or HandleProcess before Run")
	default:
		s.Filter = narrowed(s.Filter, types)
	}
	return s.Normalised()
}

// narrowed returns a filter of the events of the types that f selects. The types are sorted,
// so that the same types make the same filter.
func narrowed(f event.Filter, types []string) event.Filter {
	exact := make([]event.Filter, len(types))
	for i, typ := range types {
		exact[i] = event.Filter{Exact: map[string]string{"type": typ}}
	}
	handled := exact[0]
	if len(exact) > 1 {
		handled = event.Filter{Any: exact}
	}
	if f.IsZero() {
		return handled
	}
	return event.Filter{All: []event.Filter{f, handled}}
}
