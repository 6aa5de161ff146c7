package filter

// Bounds of a filter.
const (
	MaxBytes = 8 << 10
	maxDepth = 64
)

// Op is an operator.
type Op int

// The operators. Equal stands for = and in.
const (
	And Op = iota
	Or
	Not
	Exists
	Equal
	Less
	LessEqual
	More
	MoreEqual
	Prefix
	Contains
)

var comparisons = map[string]Op{
	"=": Equal, "!=": Equal, "<": Less, "<=": LessEqual, ">": More, ">=": MoreEqual,
	"in": Equal, "prefix": Prefix, "contains": Contains,
}

// Accepts reports whether the operator holds for two values with this result of cmp.Compare.
func (o Op) Accepts(order int) bool {
	switch o {
	case Equal:
		return order == 0
	case Less:
		return order < 0
	case LessEqual:
		return order <= 0
	case More:
		return order > 0
	case MoreEqual:
		return order >= 0
	}
	return false
}

func (o Op) orders() bool { return Less <= o && o <= MoreEqual }

// Builder gives the syntax a meaning. It makes conditions of type C.
type Builder[C any] interface {
	// Compare returns a condition that holds if it holds for any of the values. Exists has no values.
	Compare(field Token, op Op, values []Token) (C, error)
	// Join returns a condition with And, Or or Not.
	Join(op Op, parts ...C) C
}

// overruler is a Builder whose language has unchecked(…).
type overruler[C any] interface {
	Unchecked(C) C
}

// Parse reads a filter, and returns the zero C for an empty one. An error is an *event.Error that
// begins with the name of the setting, and names the column.
func Parse[C any](setting, text string, builder Builder[C]) (none C, _ error) {
	l, err := newLexer(setting, text)
	if err != nil {
		return none, err
	}
	p := parser[C]{lexer: l, builder: builder}
	p.next()
	if p.token.Kind == end {
		return none, p.err
	}
	c := p.or(0)
	if p.token.Kind != end {
		p.unexpected("and, or, or the end")
	}
	if p.err != nil {
		return none, p.err
	}
	return c, nil
}

// parser keeps its first error. From then on, its token is the end.
type parser[C any] struct {
	lexer   lexer
	builder Builder[C]
	token   Token
	err     error
}

func (p *parser[C]) fail(err error) {
	if p.err == nil && err != nil {
		p.err, p.token = err, Token{}
	}
}

func (p *parser[C]) unexpected(want string) {
	if p.token.Kind == end {
		p.fail(p.token.Errorf("ends where %s is expected", want))
		return
	}
	p.fail(p.token.Errorf("%q stands where %s is expected%s", p.token.Text, want, hintFor(p.token.Text)))
}

// next moves past the token and returns it.
func (p *parser[C]) next() Token {
	passed := p.token
	if p.err == nil {
		var err error
		p.token, err = p.lexer.read()
		p.fail(err)
	}
	return passed
}

// accept moves past the token if it is the given one.
func (p *parser[C]) accept(kind TokenKind, text string) bool {
	if !p.token.is(kind, text) {
		return false
	}
	p.next()
	return true
}

func (p *parser[C]) expect(sign string) {
	if !p.accept(mark, sign) {
		p.unexpected(sign)
	}
}

func (p *parser[C]) or(depth int) C { return p.list(depth, Or, "or", p.and) }

func (p *parser[C]) and(depth int) C { return p.list(depth, And, "and", p.part) }

// list reads parts with a word between them.
func (p *parser[C]) list(depth int, op Op, word string, part func(depth int) C) C {
	parts := []C{part(depth)}
	for p.accept(Word, word) {
		parts = append(parts, part(depth))
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return p.builder.Join(op, parts...)
}

func (p *parser[C]) part(depth int) (c C) {
	switch {
	case depth > maxDepth:
		p.fail(p.token.Errorf("more than %d levels deep", maxDepth))
	case p.accept(Word, "not"):
		c = p.builder.Join(Not, p.part(depth+1))
	case p.accept(mark, "("):
		c = p.or(depth + 1)
		p.expect(")")
	case p.token.Kind == Word:
		c = p.comparison(depth)
	default:
		p.unexpected("a field, not or (")
	}
	return c
}

func (p *parser[C]) comparison(depth int) C {
	field := p.next()
	if builder, ok := p.builder.(overruler[C]); ok && field.Text == "unchecked" && p.token.is(mark, "(") {
		return builder.Unchecked(p.part(depth))
	}
	op, ok := comparisons[p.token.Text]
	if !ok && field.Text == "exists" { // before an operator, exists is the name of a run's attribute
		if p.token.Kind != Word {
			p.unexpected("a field")
		}
		return p.compare(p.next(), Exists, nil)
	}
	if !ok || p.token.Kind == Text {
		p.compare(field, Exists, nil) // an unknown field is the earlier mistake
		p.unexpected("=, !=, <, <=, >, >=, in, prefix or contains")
	}
	switch p.next().Text {
	case "in":
		return p.compare(field, op, p.values())
	case "!=":
		field.beforeUnequal = true
		return p.builder.Join(Not, p.compare(field, op, []Token{p.value()}))
	}
	return p.compare(field, op, []Token{p.value()})
}

func (p *parser[C]) compare(field Token, op Op, values []Token) (none C) {
	if p.err != nil {
		return none
	}
	c, err := p.builder.Compare(field, op, values)
	p.fail(err)
	return c
}

func (p *parser[C]) values() []Token {
	p.expect("(")
	list := []Token{p.value()}
	for p.accept(mark, ",") {
		list = append(list, p.value())
	}
	p.expect(")")
	return list
}

func (p *parser[C]) value() Token {
	if p.token.Kind == end || p.token.Kind == mark {
		p.unexpected("a value")
	}
	return p.next()
}
