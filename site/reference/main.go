// Prints the Go library's reference as Markdown, from what go/doc finds in its source. The argument is the library's folder.
package main

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/doc/comment"
	"go/format"
	"go/parser"
	"go/token"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The types that users call, in the order in which they meet them.
var called = []string{"Client", "Topic"}

type reference struct {
	*doc.Package
	files *token.FileSet
}

func load(folder string) reference {
	files := token.NewFileSet()
	names, _ := filepath.Glob(filepath.Join(folder, "*.go"))
	if len(names) == 0 {
		log.Fatalf("%s has no Go files", folder)
	}
	var parsed []*ast.File
	for _, name := range names {
		file, err := parser.ParseFile(files, name, nil, parser.ParseComments)
		if err != nil {
			log.Fatal(err)
		}
		parsed = append(parsed, file)
	}
	found, err := doc.NewFromFiles(files, parsed, folder, doc.Mode(0))
	if err != nil {
		log.Fatal(err)
	}
	return reference{found, files}
}

func (r reference) declaration(node ast.Decl, text string) {
	var source strings.Builder
	if err := format.Node(&source, r.files, node); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("```go\n%s\n```\n\n", source.String())
	printer := r.Printer()
	printer.DocLinkURL = func(*comment.DocLink) string { return "" }
	if text != "" {
		fmt.Printf("%s\n", printer.Markdown(r.Parser().Parse(text)))
	}
}

func (r reference) values(values []*doc.Value) {
	for _, each := range values {
		r.declaration(each.Decl, each.Doc)
	}
}

func (r reference) calls(level, prefix string, calls []*doc.Func) {
	for _, each := range calls {
		fmt.Printf("%s %s%s\n\n", level, prefix, each.Name)
		r.declaration(each.Decl, each.Doc)
	}
}

func (r reference) types(level string, wanted func(*doc.Type) bool) {
	for _, each := range r.Types {
		if wanted(each) {
			fmt.Printf("%s %s\n\n", level, each.Name)
			r.declaration(each.Decl, each.Doc)
			r.values(slices.Concat(each.Consts, each.Vars))
			r.calls(level+"#", "", each.Funcs)
			r.calls(level+"#", each.Name+".", each.Methods)
		}
	}
}

func isError(t *doc.Type) bool {
	return slices.ContainsFunc(t.Methods, func(method *doc.Func) bool { return method.Name == "Error" })
}

func main() {
	library := load(os.Args[1])
	for _, name := range called {
		library.types("##", func(t *doc.Type) bool { return t.Name == name })
	}
	fmt.Print("## Errors\n\n")
	library.values(library.Vars)
	library.types("###", isError)
	fmt.Print("## Functions\n\n")
	library.values(library.Consts)
	library.calls("###", "", library.Funcs)
	fmt.Print("## Types\n\n")
	library.types("###", func(t *doc.Type) bool { return !isError(t) && !slices.Contains(called, t.Name) })

	testing := load(filepath.Join(os.Args[1], "rustqueuetest"))
	fmt.Print("## Testing\n\n")
	testing.calls("###", "rustqueuetest.", testing.Funcs)
	testing.types("###", func(*doc.Type) bool { return true })
}
