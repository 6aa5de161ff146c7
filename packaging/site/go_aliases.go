package main

import (
	"go/ast"
	"go/doc"
	"go/token"
	"path"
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
