package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

func rmdir(p *process) error {
	if err := p.parse(p.flags()); err != nil {
		return err
	}
	for _, name := range p.args {
		if entries, err := os.ReadDir(p.path(name)); err == nil && len(entries) > 0 {
			return fmt.Errorf("%s: directory not empty", name)
		}
		if err := os.Remove(p.path(name)); err != nil {
			return err
		}
	}
	return nil
}

// listing has the options of ls.
type listing struct {
	*process
	all, long, human, recursive, folder, byTime, bySize, reverse, classify bool
}

// ls lists files, one on each line.
func ls(p *process) error {
	l := listing{process: p}
	set := p.flags()
	set.BoolVarP(&l.all, "all", "a", false, "")
	set.BoolVarP(&l.all, "almost-all", "A", false, "")
	set.BoolVarP(&l.long, "long", "l", false, "")
	set.BoolVarP(&l.human, "human-readable", "h", false, "")
	set.BoolVarP(&l.recursive, "recursive", "R", false, "")
	set.BoolVarP(&l.folder, "directory", "d", false, "")
	set.BoolVarP(&l.byTime, "time", "t", false, "")
	set.BoolVarP(&l.bySize, "size", "S", false, "")
	set.BoolVarP(&l.reverse, "reverse", "r", false, "")
	set.BoolVarP(&l.classify, "classify", "F", false, "")
	_ = set.BoolP("one", "1", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	if len(p.args) == 0 {
		p.args = []string{"."}
	}
	var files []fs.FileInfo
	var folders []string
	for _, name := range p.args {
		info, err := os.Stat(p.use(accessRead, name))
		if err != nil {
			p.useTree(name)
			return err
		}
		if info.IsDir() && !l.folder {
			folders = append(folders, name)
		} else {
			files = append(files, named{info, name})
		}
	}
	if err := l.print(files); err != nil {
		return err
	}
	for _, name := range folders {
		if err := l.list(name, len(p.args) > 1 || l.recursive); err != nil {
			return err
		}
	}
	return nil
}

// named is a file with the name that the user has written.
type named struct {
	fs.FileInfo
	name string
}

// Name implements fs.FileInfo.
func (n named) Name() string { return n.name }

// list prints the files of a folder.
func (l *listing) list(folder string, title bool) error {
	l.use(accessList, filepath.Join(folder, "*"))
	entries, err := os.ReadDir(l.path(folder))
	if err != nil {
		return err
	}
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && (l.all || !strings.HasPrefix(info.Name(), ".")) {
			files = append(files, info)
		}
	}
	if title {
		if err := l.process.writeLine(folder + ":"); err != nil {
			return err
		}
	}
	if err := l.print(files); err != nil || !l.recursive {
		return err
	}
	for _, file := range files {
		if file.IsDir() {
			if err := l.list(path.Join(folder, file.Name()), true); err != nil {
				return err
			}
		}
	}
	return nil
}

func (l *listing) print(files []fs.FileInfo) error {
	slices.SortStableFunc(files, func(a, b fs.FileInfo) int {
		c := 0
		if l.byTime {
			c = b.ModTime().Compare(a.ModTime())
		} else if l.bySize {
			c = cmp.Compare(b.Size(), a.Size())
		}
		return reversed(cmp.Or(c, strings.Compare(a.Name(), b.Name())), l.reverse)
	})
	for _, file := range files {
		line := file.Name()
		if l.classify && file.IsDir() {
			line += "/"
		}
		if l.long {
			size := fmt.Sprint(file.Size())
			if l.human {
				size = humanSize(file.Size())
			}
			line = fmt.Sprintf("%s 1 windrow windrow %8s %s %s", file.Mode(), size, file.ModTime().UTC().Format("Jan _2 15:04"), line)
		}
		if err := l.process.writeLine(line); err != nil {
			return err
		}
	}
	return nil
}

func humanSize(n int64) string {
	size, unit := float64(n), ""
	for _, next := range []string{"K", "M", "G"} {
		if size < 1024 {
			break
		}
		size, unit = size/1024, next
	}
	if unit == "" || size >= 10 {
		return fmt.Sprintf("%.0f%s", size, unit)
	}
	return fmt.Sprintf("%.1f%s", size, unit)
}

// find prints the files below folders: find . -name '*.csv' -type f -delete.
func find(p *process) error {
	roots := 0
	for roots < len(p.args) && strings.IndexAny(p.args[roots], "-!(") != 0 {
		roots++
	}
	folders, rest := p.args[:roots], p.args[roots:]
	if roots == 0 {
		folders = []string{"."}
	}
	tests, action, err := p.conditions(rest)
	if err != nil {
		return err
	}
	for _, folder := range folders {
		var found []string
		err := filepath.WalkDir(p.useTree(folder), func(file string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			name := folder
			if inner, _ := filepath.Rel(p.path(folder), file); inner != "." { // both are absolute
				name = strings.TrimSuffix(folder, "/") + "/" + inner
			}
			for _, test := range tests {
				if !test(name, entry) {
					return nil
				}
			}
			found = append(found, name)
			return nil
		})
		if err == nil && len(found) > 0 {
			err = action(found)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// condition is a test of find, such as -name.
type condition func(path string, entry fs.DirEntry) bool

// conditions reads the tests and the action of find.
func (p *process) conditions(args []string) (tests []condition, action func([]string) error, err error) {
	action = func(paths []string) error {
		for _, path := range paths {
			if err := p.writeLine(path); err != nil {
				return err
			}
		}
		return nil
	}
	hasAction := false
	for i := 0; i < len(args); i++ {
		if hasAction {
			return nil, nil, fmt.Errorf("%w: %s follows an action: use one action, at the end", errUsage, args[i])
		}
		hasAction = slices.Contains([]string{"-print", "-delete", "-exec"}, args[i])
		switch args[i] {
		case "-print":
			continue
		case "-delete":
			action = p.remove
			continue
		case "-exec":
			end := i + slices.IndexFunc(args[i:], func(s string) bool { return s == ";" || s == "+" })
			if end < i {
				return nil, nil, fmt.Errorf("%w: -exec needs ; or + at its end", errUsage)
			}
			command, together := args[i+1:end], args[end] == "+"
			action = func(paths []string) error { return p.forEach(command, paths, together) }
			i = end
			continue
		}
		if i+1 == len(args) {
			return nil, nil, fmt.Errorf("%w: there is no test %s", errUsage, args[i])
		}
		test, err := conditionOf(args[i], args[i+1])
		if err != nil {
			return nil, nil, err
		}
		tests = append(tests, test)
		i++
	}
	return tests, action, nil
}

func conditionOf(name, value string) (condition, error) {
	switch name {
	case "-name", "-iname":
		fold := func(s string) string { return s }
		if name == "-iname" {
			fold = strings.ToLower
		}
		return func(file string, _ fs.DirEntry) bool {
			ok, err := path.Match(fold(value), fold(path.Base(file)))
			return ok && err == nil
		}, nil
	case "-type":
		if value != "d" && value != "f" {
			return nil, fmt.Errorf("%w: there is no type %s", errUsage, value)
		}
		return func(_ string, entry fs.DirEntry) bool { return entry.IsDir() == (value == "d") }, nil
	case "-maxdepth", "-mindepth", "-mmin", "-mtime":
	default:
		return nil, fmt.Errorf("%w: there is no test %s", errUsage, name)
	}
	if !isNumber(value) {
		return nil, fmt.Errorf("%w: %s needs a number", errUsage, name)
	}
	n := numberOf(value)
	if name == "-maxdepth" || name == "-mindepth" {
		return nil, fmt.Errorf("%w: there is no test %s: use ls or a pattern such as */*", errUsage, name)
	}
	unit := time.Minute
	if name == "-mtime" {
		unit = 24 * time.Hour
	}
	return func(_ string, entry fs.DirEntry) bool {
		info, err := entry.Info()
		if err != nil {
			return false
		}
		age := float64(time.Since(info.ModTime()) / unit)
		switch value[0] {
		case '+':
			return age > n
		case '-':
			return age < -n
		}
		return age == n
	}, nil
}

// remove deletes files, and folders after their content.
func (p *process) remove(paths []string) error {
	for _, name := range slices.Backward(paths) {
		if err := os.Remove(p.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
