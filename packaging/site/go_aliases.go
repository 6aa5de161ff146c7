package main

import (
	"go/ast"
	"go/doc"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
)

// resolveAliases shows each alias of an internal type with that type's fields and methods, since users cannot look them up.
func resolveAliases(positions *token.FileSet, p *doc.Package) error {
	for _, imported := range p.Imports {
		dir, ours := strings.CutPrefix(imported, module+"/")
		if !ours || !strings.Contains(dir, "internal/") {
			continue
		}
		inner, err := readPackage(positions, dir)
		if err != nil {
			return err
		}
		resolveConstants(p, inner)
		for _, alias := range p.Types {
			i := slices.IndexFunc(inner.Types, func(t *doc.Type) bool { return aliasTarget(alias) == path.Base(dir)+"."+t.Name })
			if i >= 0 {
				target := inner.Types[i]
				typeSpec(target).Name.Name = alias.Name
				alias.Decl, alias.Methods = target.Decl, target.Methods
				if len(target.Doc) > len(alias.Doc) {
					alias.Doc = target.Doc
				}
			}
		}
	}
	return nil
}

// resolveConstants shows the literal values of constants that p takes from an inner package.
func resolveConstants(p, inner *doc.Package) {
	literals := map[string]string{}
	for _, spec := range constants(inner) {
		if literal, ok := spec.Values[0].(*ast.BasicLit); ok {
			literals[inner.Name+"."+spec.Names[0].Name] = literal.Value
		}
	}
	for _, spec := range constants(p) {
		if literal := literals[types.ExprString(spec.Values[0])]; literal != "" {
			spec.Values[0] = &ast.BasicLit{ValuePos: spec.Values[0].Pos(), Value: literal}
		}
	}
}

// constants returns the package's constants that are written with a value.
func constants(p *doc.Package) (specs []*ast.ValueSpec) {
	groups := slices.Clone(p.Consts)
	for _, t := range p.Types {
		groups = append(groups, t.Consts...)
	}
	for _, group := range groups {
		for _, spec := range group.Decl.Specs {
			if value := spec.(*ast.ValueSpec); len(value.Values) > 0 {
				specs = append(specs, value)
			}
		}
	}
	return specs
}

// publicNames returns a function that replaces the names of internal types in source code with those of their aliases.
// Call it before resolveAliases.
func publicNames(packages []*doc.Package) func(source string, in *doc.Package) string {
	aliases := map[string]string{}
	for _, p := range packages {
		for _, t := range p.Types {
			aliases[aliasTarget(t)] = p.Name + "." + t.Name
		}
	}
	qualified := regexp.MustCompile(`\b[a-z]+\.[A-Z]\w*`)
	return func(source string, in *doc.Package) string {
		return qualified.ReplaceAllStringFunc(source, func(name string) string {
			owner, _, _ := strings.Cut(name, ".")
			if aliases[name] == "" || slices.ContainsFunc(packages, func(p *doc.Package) bool { return p.Name == owner }) {
				return name
			}
			return strings.TrimPrefix(aliases[name], in.Name+".")
		})
	}
}

// aliasTarget returns a name such as run.Error for an alias of another package's type, and otherwise "".
func aliasTarget(t *doc.Type) string {
	spec := typeSpec(t)
	target := spec.Type
	switch generic := target.(type) {
	case *ast.IndexExpr:
		target = generic.X
	case *ast.IndexListExpr:
		target = generic.X
	}
	if name, ok := target.(*ast.SelectorExpr); ok && spec.Assign.IsValid() {
		return name.X.(*ast.Ident).Name + "." + name.Sel.Name
	}
	return ""
}

func typeSpec(t *doc.Type) *ast.TypeSpec { return t.Decl.Specs[0].(*ast.TypeSpec) }
