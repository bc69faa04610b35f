package main

import (
	"archive/tar"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"
)

// Kinds of access to a file.
const (
	accessRead    = "read" // also a test of whether it exists
	accessAppend  = "append"
	accessReplace = "replace" // also a removal: the old content no longer matters
	accessList    = "list"    // the path is a pattern for the names in one folder
)

// Access is a use of a file by a script.
type Access struct {
	Kind string `json:"kind"`
	Path string `json:"path"`
}

// accessLog lists what a script has opened, in order and without repetitions. Its caller can then tell whether the script
// depends on files that the sandbox lacks. A nil log records nothing.
type accessLog struct {
	mu    sync.Mutex // the programs of a pipe run concurrently
	seen  map[Access]bool
	list  []Access
	unset sync.Map // has the names of the variables that the script has not found
}

// add records an access to a name, which can be relative to dir. It returns the absolute path.
func (l *accessLog) add(kind, dir, name string) string {
	path := absolutePath(dir, name)
	if l == nil {
		return path
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := (Access{kind, filepath.Clean(path)}); !l.seen[a] {
		l.seen[a] = true
		l.list = append(l.list, a)
	}
	return path
}

// all returns the accesses so far.
func (l *accessLog) all() []Access {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.list)
}

// unsetVariables returns the names of the variables that the script has looked for in vain.
func (l *accessLog) unsetVariables() (names []string) {
	if l == nil {
		return nil
	}
	for key := range l.unset.Range {
		if name, ok := key.(string); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// loggedEnviron records the variables that an environment lacks.
type loggedEnviron struct {
	expand.Environ
	log *accessLog
}

// Get implements expand.Environ.
func (e loggedEnviron) Get(name string) expand.Variable {
	v := e.Environ.Get(name)
	if !v.IsSet() && e.log != nil {
		e.log.unset.Store(name, true)
	}
	return v
}

func absolutePath(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// accessOf returns the kind of access for the flags of open.
func accessOf(flag int) string {
	switch {
	case flag&os.O_TRUNC != 0:
		return accessReplace
	case flag&os.O_APPEND != 0:
		return accessAppend
	}
	return accessRead
}

// use records an access of a program, and returns the file's absolute path.
func (p *process) use(kind, name string) string { return p.script.accesses.add(kind, p.Dir, name) }

// useTree records that a program reads a file, or a folder with all that it contains.
func (p *process) useTree(name string) string {
	root := p.use(accessRead, name)
	p.use(accessList, filepath.Join(root, "*"))                                        // the folder can be missing only in this sandbox
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error { // the program reports errors
		if err == nil && entry.IsDir() {
			p.use(accessList, filepath.Join(path, "*"))
		}
		return err
	})
	return root
}

// useOperands records the accesses of the programs from u-root, which open their files themselves.
func (p *process) useOperands() {
	names := slices.DeleteFunc(slices.Clone(p.args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
	for i, name := range names {
		switch p.name {
		case "base64":
			p.use(accessRead, name)
		case "rm":
			p.use(accessReplace, name)
		case "cp", "mv":
			if last := len(names) - 1; i < last {
				p.useCopy(name, names[last])
			}
		}
	}
}

func (p *process) useCopy(from, to string) {
	p.useTree(from)
	if info, err := os.Stat(p.path(to)); err == nil && info.IsDir() {
		to = filepath.Join(to, filepath.Base(from))
	}
	p.use(accessReplace, to)
}

// stat is the interpreter's handler for tests such as [ -f FILE ].
func (s *script) stat(ctx context.Context, path string, followSymlinks bool) (fs.FileInfo, error) {
	if isProgramPath(path) && s.lookUp(path) {
		return (&tar.Header{Name: path, Mode: 0o755, Size: 1}).FileInfo(), nil
	}
	s.accesses.add(accessRead, interp.HandlerCtx(ctx).Dir, path)
	return interp.DefaultStatHandler()(ctx, path, followSymlinks)
}

// access is the interpreter's handler for tests such as [ -r FILE ].
func (s *script) access(ctx context.Context, path string, mode interp.AccessMode) error {
	if isProgramPath(path) && s.lookUp(path) {
		return nil
	}
	s.accesses.add(accessRead, interp.HandlerCtx(ctx).Dir, path)
	return interp.DefaultAccessHandler()(ctx, path, mode)
}

// globber returns the interpreter's handler for the wildcards of a script.
//
// The interpreter passes only the folder. But a script that reads /tmp/today-* does not depend on the other files in /tmp.
// So the handler looks for the words of the script that lead through this folder. If it finds none, all names count.
func (s *script) globber(file *syntax.File) interp.ReadDirHandlerFunc2 {
	var words []*syntax.Word
	syntax.Walk(file, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.CallExpr:
			words = append(words, node.Args...)
		case *syntax.WordIter:
			words = append(words, node.Items...)
		}
		return true
	})
	words = slices.DeleteFunc(words, func(w *syntax.Word) bool { return !slices.ContainsFunc(w.Parts, hasWildcard) })
	return func(ctx context.Context, folder string) ([]fs.DirEntry, error) {
		shell := interp.HandlerCtx(ctx)
		var patterns []string
		for _, w := range words {
			patterns = append(patterns, patternsIn(filepath.Clean(folder), absolutePath(shell.Dir, patternOf(w.Parts, shell.Env)))...)
		}
		if len(patterns) == 0 {
			patterns = []string{"*"}
		}
		for _, pattern := range patterns {
			s.accesses.add(accessList, folder, pattern)
		}
		return os.ReadDir(folder)
	}
}

func hasWildcard(part syntax.WordPart) bool {
	literal, ok := part.(*syntax.Lit)
	return ok && strings.ContainsAny(literal.Value, "*?[") && literal.Value != "["
}

// patternOf expands a word without running anything. A part that is not a text or a plain variable becomes a wildcard.
func patternOf(parts []syntax.WordPart, env expand.Environ) string {
	var out strings.Builder
	for _, part := range parts {
		text := "*"
		switch part := part.(type) {
		case *syntax.Lit:
			text = part.Value
		case *syntax.SglQuoted:
			text = part.Value
		case *syntax.DblQuoted:
			text = patternOf(part.Parts, env)
		case *syntax.ParamExp:
			isPlain := !part.Excl && !part.Length && part.Exp == nil && part.Repl == nil && part.Slice == nil && part.Index == nil
			if isPlain && part.Param != nil && env.Get(part.Param.Value).IsSet() {
				text = env.Get(part.Param.Value).String()
			}
		}
		out.WriteString(text)
	}
	return out.String()
}

// patternsIn returns the part of an absolute pattern that applies to the names in a folder, or nothing if it does not lead there.
func patternsIn(folder, pattern string) []string {
	for ; pattern != "/"; pattern = filepath.Dir(pattern) {
		if leads, _ := filepath.Match(filepath.Dir(pattern), folder); leads && !strings.Contains(pattern, "{") { // Match knows no braces
			return []string{filepath.Base(pattern)}
		}
	}
	return nil
}
