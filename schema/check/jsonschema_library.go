package check

import (
	"fmt"
	"regexp/syntax"
	"runtime"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/edri-io/edri/event"
)

// library checks data by the package jsonschema. It compiles the schema once for each goroutine
// that checks at the same time, since the steps of a check are counted in the compiled schema.
type library struct {
	document any // as rewrite returns it
	formats  map[string]format
	patterns map[string]*syntax.Prog
	free     chan *compiled // nil: is to be compiled
}

type compiled struct {
	schema *jsonschema.Schema
	count  *counter
}

// documentURL names the schema in the library. Nothing is ever loaded from it.
const documentURL = "urn:edri:type"

func newLibrary(p *part) (*library, error) {
	r := rewriter{formats: map[string]format{}}
	named := map[string]any{}
	for name, schema := range p.bundle {
		named[name] = r.schema(schema)
	}
	l := &library{
		document: map[string]any{"allOf": []any{r.schema(p.schema)}, "$defs": named},
		formats:  r.formats,
		patterns: p.patterns,
		free:     make(chan *compiled, runtime.GOMAXPROCS(0)),
	}
	first, err := l.compile()
	if err != nil {
		return nil, err
	}
	for range cap(l.free) - 1 {
		l.free <- nil
	}
	l.free <- first
	return l, nil
}

// noLoader refuses to load other documents, which the library would do from files.
type noLoader struct{}

func (noLoader) Load(url string) (any, error) {
	return nil, fmt.Errorf("the schema refers to %s: other documents are never loaded", quote(url))
}

func (l *library) compile() (*compiled, error) {
	count := &counter{}
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.UseLoader(noLoader{})
	c.UseRegexpEngine(func(expr string) (jsonschema.Regexp, error) {
		prog := l.patterns[expr]
		if prog == nil {
			return nil, fmt.Errorf("the pattern %s is not compiled", quote(expr))
		}
		return &matcher{expr: expr, prog: prog, count: count}, nil
	})
	c.AssertFormat()
	for name, check := range l.formats {
		c.RegisterFormat(&jsonschema.Format{Name: name, Validate: func(v any) error { return check(v, count) }})
	}
	count.start(1 << 30) // the library checks patterns as it compiles
	if err := c.AddResource(documentURL, l.document); err != nil {
		return nil, fmt.Errorf("compile schema: %w", err)
	}
	schema, err := c.Compile(documentURL)
	if err != nil {
		return nil, fmt.Errorf("compile schema: %w", err)
	}
	return &compiled{schema, count}, nil
}

// check returns an error unless the data fits the schema.
func (l *library) check(data []byte) error {
	v, err := decode(data, maxDataLevels)
	if err != nil {
		return err
	}
	c := <-l.free
	defer func() { l.free <- c }()
	if c == nil {
		if c, err = l.compile(); err != nil {
			return event.Errorf(event.CodeInternal, "%v", err)
		}
	}
	if err := c.validate(v, len(data)); err != nil {
		return l.explain(err)
	}
	return nil
}

// validate calls the library. Its panics become errors, so that no data can end a node.
func (c *compiled) validate(v any, bytes int) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case tooManySteps:
			err = c.count.err()
		default:
			err = event.Errorf(event.CodeInternal, "check data by its schema: %v", p)
		}
	}()
	c.count.start(bytes)
	return c.schema.Validate(v)
}
