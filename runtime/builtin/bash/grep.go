package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/interp"
)

// search has the options of grep.
type search struct {
	*process
	patterns                          []*regexp.Regexp
	invert, count, names, quiet, only bool
	numbers, withName, withoutName    bool
	limit, before, after              int
	found                             bool
}

// grep prints the lines that match a pattern.
func grep(p *process) error {
	s := &search{process: p}
	set := p.flags()
	given := set.StringArrayP("regexp", "e", nil, "")
	extended, fixed, fold := set.BoolP("extended-regexp", "E", false, ""), set.BoolP("fixed-strings", "F", false, ""), set.BoolP("ignore-case", "i", false, "")
	perl, basic := set.BoolP("perl-regexp", "P", false, ""), set.BoolP("basic-regexp", "G", false, "")
	word, line := set.BoolP("word-regexp", "w", false, ""), set.BoolP("line-regexp", "x", false, "")
	recursive, silent, around := set.BoolP("recursive", "r", false, ""), set.BoolP("no-messages", "s", false, ""), set.IntP("context", "C", 0, "")
	set.BoolVarP(&s.invert, "invert-match", "v", false, "")
	set.BoolVarP(&s.count, "count", "c", false, "")
	set.BoolVarP(&s.names, "files-with-matches", "l", false, "")
	set.BoolVarP(&s.quiet, "quiet", "q", false, "")
	set.BoolVarP(&s.only, "only-matching", "o", false, "")
	set.BoolVarP(&s.numbers, "line-number", "n", false, "")
	set.BoolVarP(&s.withName, "with-filename", "H", false, "")
	set.BoolVarP(&s.withoutName, "no-filename", "h", false, "")
	set.IntVarP(&s.limit, "max-count", "m", -1, "")
	set.IntVarP(&s.before, "before-context", "B", 0, "")
	set.IntVarP(&s.after, "after-context", "A", 0, "")
	if err := p.parse(set); err != nil {
		return err
	}
	if *around > 0 {
		s.before, s.after = *around, *around
	}
	if len(*given) == 0 {
		if len(p.args) == 0 {
			return fmt.Errorf("%w: pass a pattern", errUsage)
		}
		*given, p.args = p.args[:1], p.args[1:]
	}
	for text := range strings.SplitSeq(strings.Join(*given, "\n"), "\n") {
		if *fixed {
			text = regexp.QuoteMeta(text)
		}
		re, err := compilePattern(text, (*extended || *perl || *fixed) && !*basic, *fold)
		if err == nil && *word {
			re, err = regexp.Compile(`\b(?:` + re.String() + `)\b`)
		}
		if err == nil && *line {
			re, err = regexp.Compile(`^(?:` + re.String() + `)$`)
		}
		if err != nil {
			return err
		}
		s.patterns = append(s.patterns, re)
	}
	return s.run(*recursive, *silent)
}

func (s *search) run(recursive, silent bool) error {
	files, failed := s.files(), false
	if recursive {
		if len(s.args) == 0 {
			files = []string{"."}
		}
		files = s.tree(files)
	}
	s.withName = s.withName || (recursive || len(files) > 1) && !s.withoutName
	for _, name := range files {
		err := s.file(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err != nil {
			failed = true
			if !silent {
				fmt.Fprintf(s.Stderr, "grep: %s: no such file\n", name)
			}
		}
	}
	switch {
	case s.found && (s.quiet || !failed):
		return nil
	case failed:
		return interp.ExitStatus(exitUsage)
	}
	return interp.ExitStatus(1)
}

// tree returns all files below some folders.
func (s *search) tree(roots []string) []string {
	var all []string
	for _, root := range roots {
		_ = filepath.WalkDir(s.useTree(root), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.IsDir() {
				all = append(all, filepath.Join(root, strings.TrimPrefix(path, s.path(root))))
			}
			return nil
		})
	}
	return all
}

// file searches one file.
func (s *search) file(name string) error {
	if info, err := os.Stat(s.path(name)); err == nil && info.IsDir() {
		return nil
	}
	n, matches, due := 0, 0, 0
	var held []string // lines before a match
	err := s.lines(name, func(line string) error {
		n++
		found := s.match(line)
		switch {
		case s.limit >= 0 && matches >= s.limit:
			return errStop
		case !found && due > 0:
			due--
			return s.show(name, n, '-', line)
		case !found:
			if held = append(held, line); len(held) > s.before {
				held = held[1:]
			}
			return nil
		}
		matches++
		s.found = true
		if s.quiet || s.names {
			return errStop
		}
		if s.count {
			return nil
		}
		for i, earlier := range held {
			if err := s.show(name, n-len(held)+i, '-', earlier); err != nil {
				return err
			}
		}
		held, due = nil, s.after
		return s.print(name, n, line)
	})
	switch {
	case err != nil:
		return err
	case s.names && !s.quiet && matches > 0:
		return s.process.writeLine(name)
	case s.count && !s.quiet:
		return s.show(name, 0, ':', fmt.Sprint(matches))
	}
	return nil
}

func (s *search) match(line string) bool {
	for _, re := range s.patterns {
		if re.MatchString(line) {
			return !s.invert
		}
	}
	return s.invert
}

// print shows a line that matches, or only its matches.
func (s *search) print(name string, n int, line string) error {
	if !s.only {
		return s.show(name, n, ':', line)
	}
	for _, re := range s.patterns {
		for _, part := range re.FindAllString(line, -1) {
			if part != "" {
				if err := s.show(name, n, ':', part); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (s *search) show(name string, n int, mark rune, line string) error {
	if s.numbers && n > 0 {
		line = fmt.Sprintf("%d%c%s", n, mark, line)
	}
	if s.withName {
		line = fmt.Sprintf("%s%c%s", name, mark, line)
	}
	return s.process.writeLine(line)
}
