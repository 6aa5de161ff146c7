package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestEveryPublicGoCallAndOptionIsExplained(t *testing.T) {
	t.Parallel()
	positions := token.NewFileSet()
	for _, dir := range goAPI {
		names, _ := filepath.Glob(filepath.Join(root, dir, "*.go")) // the pattern is valid
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(positions, name, nil, parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, found := range unexplained(file) {
				t.Errorf("%s: %s has no comment", positions.Position(found.Pos()), found.Name)
			}
		}
	}
}

var (
	// standardMethod matches the methods that an interface of the standard library explains.
	standardMethod = regexp.MustCompile(`^(Error|Unwrap|Is|String|ServeHTTP|(M|Unm)arshal(JSON|Text))$`)
	hasOptions     = regexp.MustCompile(`(Options|Config|Policy|Limits|Query|Spec|Subscription)$`)
)

// unexplained returns the exported functions, methods and options that have no comment.
func unexplained(file *ast.File) (names []*ast.Ident) {
	if ast.IsGenerated(file) {
		return nil
	}
	for _, declaration := range file.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			if d.Doc == nil && d.Name.IsExported() && (d.Recv == nil || hasExportedReceiver(d) && !standardMethod.MatchString(d.Name.Name)) {
				names = append(names, d.Name)
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if s, ok := spec.(*ast.TypeSpec); ok && s.Name.IsExported() && hasOptions.MatchString(s.Name.Name) {
					names = append(names, unexplainedFields(s, d.Doc.Text())...)
				}
			}
		}
	}
	return names
}

func hasExportedReceiver(method *ast.FuncDecl) bool {
	for node := range ast.Preorder(method.Recv.List[0].Type) {
		if name, ok := node.(*ast.Ident); ok {
			return name.IsExported()
		}
	}
	return false
}

// unexplainedFields also accepts a field that the comment of its type or of an earlier field names.
func unexplainedFields(spec *ast.TypeSpec, comments string) (names []*ast.Ident) {
	options, ok := spec.Type.(*ast.StructType)
	if !ok {
		return nil
	}
	for _, field := range options.Fields.List {
		comments += field.Doc.Text()
		for _, name := range field.Names {
			if name.IsExported() && field.Doc == nil && field.Comment == nil && !regexp.MustCompile(`\b`+name.Name+`\b`).MatchString(comments) {
				names = append(names, name)
			}
		}
	}
	return names
}

func TestTheGoReferenceShowsCallsAndOptions(t *testing.T) {
	t.Parallel()
	pages, err := goReference()
	if err != nil {
		t.Fatal(err)
	}
	for page, want := range map[string]string{"index.html": `href="client.html"`, "client.html": `id="Client.Close"`, "workflows.html": "// the retry policy"} {
		if !strings.Contains(pages[page], want) {
			t.Errorf("%s lacks %s", page, want)
		}
	}
}

func TestTheGoReferenceShowsOnlyTheAPIWithItsAliasesResolved(t *testing.T) {
	t.Parallel()
	pages, err := goReference()
	if err != nil {
		t.Fatal(err)
	}
	if pages["core.html"] != "" || strings.Contains(pages["index.html"], "consensus") {
		t.Error("the reference shows packages of the node")
	}
	if !strings.Contains(pages["client.html"], "workflows.Start)") {
		t.Error("client.html does not call the start of a run by its public name")
	}
	if !strings.Contains(pages["workflows.html"], "= &#34;edri.timeout&#34;") {
		t.Error("workflows.html lacks the value of ErrorTimeout")
	}
	for _, want := range []string{"type File struct", "// Type is a media type", "const (\n\tMessageBytes"} {
		if !strings.Contains(pages["schema.html"], want) {
			t.Errorf("schema.html lacks %q", want)
		}
	}
}

func TestTheSDKReferencesShowCallsAndOptions(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"sphinx", "typedoc"} {
		if _, err := os.Stat(root + "/bin/." + tool); err != nil {
			t.Skipf("needs make %s: %v", tool, err)
		}
	}
	out := t.TempDir() + "/api"
	if err := writeAPIReference("bin", out); err != nil {
		t.Fatal(err)
	}
	pages := mustRead(t, out)
	for page, wanted := range map[string][]string{
		"python/index.html":                            {`id="edri.Client.subscribe"`, "<strong>ack_wait</strong>", `id="edri.flow.sleep"`, `id="edri.testing.Cluster"`},
		"typescript/classes/index.Client.html":         {`id="subscribe"`},
		"typescript/interfaces/index.StepOptions.html": {"The retry policy"},
	} {
		for _, want := range wanted {
			if !strings.Contains(pages[page], want) {
				t.Errorf("%s lacks %s", page, want)
			}
		}
	}
}
