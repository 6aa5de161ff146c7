// Package starter holds the projects that `edri new` writes: the same small shop in each language.
//
// A project has the files of its language's folder, and the files of this folder that are not Go. A file whose name
// ends in ".tmpl" is a text/template, and loses that ending. All others are copied unchanged, so a new project has
// exactly the code that is linted and tested here.
package starter

import "embed"

// Files has the projects. The patterns leave out the files that a build or a test may add to these folders.
//
//go:embed README.md.tmpl demo.sh */*.tmpl go-shop/*.go python-shop/*.py typescript-shop/tsconfig.json typescript-shop/src/*.ts
var Files embed.FS
