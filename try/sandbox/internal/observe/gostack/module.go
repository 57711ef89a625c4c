package gostack

import (
	"path"
	"runtime/debug"
	"strings"
)

// module is the user's own code.
type module struct {
	path        string // "example.dev/operator"; empty if unknown
	mainPackage string // its import path
	root        string // the directory of go.mod, as the compiler has recorded it; empty if unknown
}

func mainModuleOf(info *debug.BuildInfo, t *table) module {
	m := module{path: info.Main.Path, mainPackage: info.Path}
	for _, dependency := range info.Deps { // `go build cmd/main.go` lists the main module among them
		if m.path == "" && dependency.Version == "(devel)" && dependency.Replace == nil {
			m.path = dependency.Path
		}
	}
	// The linker puts a package after its imports, so the last ones are not in a nested module.
	for i := t.count - 1; i >= 0 && m.root == ""; i-- {
		f := t.function(i)
		name, file := t.nameOf(f), t.fileAt(f, f.start)
		directory, isOwn := m.directoryOf(name)
		mayBeInlined := strings.Contains(name, ".func") // such a closure has the name of its caller
		root, isInPlace := strings.CutSuffix(path.Dir(file), directory)
		if isOwn && isInPlace && !mayBeInlined && path.Ext(file) == ".go" {
			m.root = root
		}
	}
	return m
}

// directoryOf returns that of a function's package within the module, such as "/internal/controller".
func (m module) directoryOf(function string) (directory string, isOwn bool) {
	function, _, _ = strings.Cut(function, "[") // type arguments
	parent, rest := path.Split(function)
	name, _, _ := strings.Cut(rest, ".")
	importPath := parent + strings.ReplaceAll(name, "%2e", ".")
	if importPath == "main" {
		importPath = m.mainPackage
	}
	return strings.TrimPrefix(importPath, m.path), strings.HasPrefix(importPath+"/", m.path+"/") && m.path != ""
}

// frameOf shortens the names in a result of table.callsAt, and reports whether the call is in the module.
func (m module) frameOf(call Frame) (Frame, bool) {
	_, isOwn := m.directoryOf(call.Function)
	isOwn = isOwn || strings.HasPrefix(call.Function, "main.")
	file, isInRoot := strings.CutPrefix(call.File, m.root+"/")
	isDependency := strings.HasPrefix(file, "vendor/") || strings.Contains(file, "@")
	name := call.Function
	if start, end := strings.Index(name, "["), strings.LastIndex(name, "]"); 0 <= start && start < end {
		name = name[:start] + "[...]" + name[end+1:] // as the runtime prints type arguments
	}
	frame := Frame{Function: strings.ToValidUTF8(path.Base(name), ""), File: strings.ToValidUTF8(file, ""), Line: call.Line}
	return frame, m.root != "" && isOwn && isInRoot && !isDependency
}
