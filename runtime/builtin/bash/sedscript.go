package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// sedCommand is a command of sed with the lines that it applies to.
type sedCommand struct {
	from, to *sedAddress
	negated  bool
	inside   bool // between from and to
	name     byte
	text     string         // of a, i and c
	pattern  *regexp.Regexp // of s
	with     string         // the replacement of s, as package regexp expects it
	global   bool
	prints   bool
	nth      int
	set      map[rune]rune // of y
	block    []*sedCommand
}

// sedAddress is a line number, the last line, or a pattern.
type sedAddress struct {
	line    int
	last    bool
	pattern *regexp.Regexp
}

// sedParser reads a script of sed.
type sedParser struct {
	text     string
	extended bool
}

func (s *sedParser) wrong(problem string) error {
	return fmt.Errorf("%w: %s, before %.20q", errUsage, problem, s.text)
}

// commands reads commands until the end of the script or of a block.
func (s *sedParser) commands(inBlock bool) ([]*sedCommand, error) {
	var all []*sedCommand
	for {
		s.text = strings.TrimLeft(s.text, " \t\n;")
		switch {
		case s.text == "" && !inBlock:
			return all, nil
		case s.text == "":
			return nil, s.wrong("a block has no }")
		case s.text[0] == '}' && inBlock:
			s.text = s.text[1:]
			return all, nil
		case s.text[0] == '#':
			_, s.text, _ = strings.Cut(s.text, "\n")
			continue
		}
		c, err := s.command()
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
}

func (s *sedParser) command() (*sedCommand, error) {
	c := &sedCommand{}
	var err error
	if c.from, err = s.address(); err != nil {
		return nil, err
	}
	if c.from != nil && strings.HasPrefix(s.text, ",") {
		s.text = s.text[1:]
		if c.to, err = s.address(); err != nil || c.to == nil {
			return nil, s.wrong("a range has no end")
		}
	}
	s.text = strings.TrimLeft(s.text, " ")
	if strings.HasPrefix(s.text, "!") {
		c.negated, s.text = true, strings.TrimLeft(s.text[1:], " ")
	}
	if s.text == "" {
		return nil, s.wrong("a command is missing")
	}
	c.name, s.text = s.text[0], s.text[1:]
	switch c.name {
	case 'd', 'p', 'q', '=', 'n', 'h', 'H', 'g', 'G', 'x':
		return c, nil
	case '{':
		c.block, err = s.commands(true)
		return c, err
	case 'a', 'i', 'c':
		c.text, s.text, _ = strings.Cut(s.text, "\n")
		c.text = strings.TrimLeft(strings.TrimPrefix(strings.TrimLeft(c.text, " "), `\`), " ")
		if c.text == "" { // the text is on the next line
			c.text, s.text, _ = strings.Cut(s.text, "\n")
		}
		return c, nil
	case 's':
		return c, s.substitution(c)
	case 'y':
		return c, s.transliteration(c)
	}
	return nil, s.wrong(fmt.Sprintf("the command %c does not exist here", c.name))
}

func (s *sedParser) address() (*sedAddress, error) {
	digits := len(s.text) - len(strings.TrimLeft(s.text, "0123456789"))
	switch {
	case digits > 0:
		n, err := strconv.Atoi(s.text[:digits])
		s.text = s.text[digits:]
		return &sedAddress{line: n}, err
	case strings.HasPrefix(s.text, "$"):
		s.text = s.text[1:]
		return &sedAddress{last: true}, nil
	case strings.HasPrefix(s.text, "/"):
		parts, err := s.parts('/', 1)
		if err != nil {
			return nil, err
		}
		re, err := compilePattern(parts[0], s.extended, false)
		return &sedAddress{pattern: re}, err
	}
	return nil, nil //nolint:nilnil // a command without an address applies to all lines
}

// parts reads texts between separators, such as a and b in /a/b/.
func (s *sedParser) parts(separator byte, count int) ([]string, error) {
	all := make([]string, 0, count)
	var part strings.Builder
	i := 1
	for ; i < len(s.text) && len(all) < count; i++ {
		switch c := s.text[i]; {
		case c == separator:
			all = append(all, part.String())
			part.Reset()
		case c == '\\' && i+1 < len(s.text):
			i++
			if s.text[i] != separator {
				part.WriteByte('\\')
			}
			part.WriteByte(s.text[i])
		default:
			part.WriteByte(c)
		}
	}
	if len(all) < count {
		return nil, s.wrong("a separator is missing")
	}
	s.text = s.text[i:]
	return all, nil
}

func (s *sedParser) substitution(c *sedCommand) error {
	if s.text == "" {
		return s.wrong("s has no pattern")
	}
	parts, err := s.parts(s.text[0], 2)
	if err != nil {
		return err
	}
	fold := false
	for s.text != "" && strings.IndexByte("gpIi0123456789", s.text[0]) >= 0 {
		switch flag := s.text[0]; flag {
		case 'g':
			c.global = true
		case 'p':
			c.prints = true
		case 'I', 'i':
			fold = true
		default:
			c.nth = c.nth*10 + int(flag-'0')
		}
		s.text = s.text[1:]
	}
	c.with, err = replacement(parts[1])
	if err != nil {
		return err
	}
	c.pattern, err = compilePattern(parts[0], s.extended, fold)
	return err
}

// replacement converts \1 and & to ${1} and ${0}, which package regexp expects.
func replacement(text string) (string, error) {
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			switch next := text[i]; {
			case next >= '0' && next <= '9':
				out.WriteString("${" + string(next) + "}")
			case next == 'n':
				out.WriteByte('\n')
			case next == 't':
				out.WriteByte('\t')
			case next == 'r':
				out.WriteByte('\r')
			case next == '$':
				out.WriteString("$$")
			case 'a' <= next && next <= 'z', 'A' <= next && next <= 'Z':
				return "", fmt.Errorf(`%w: \%c in a replacement`, errUsage, next)
			default:
				out.WriteByte(next)
			}
		case c == '&':
			out.WriteString("${0}")
		case c == '$':
			out.WriteString("$$")
		default:
			out.WriteByte(c)
		}
	}
	return out.String(), nil
}

func (s *sedParser) transliteration(c *sedCommand) error {
	if s.text == "" {
		return s.wrong("y has no characters")
	}
	parts, err := s.parts(s.text[0], 2)
	if err != nil {
		return err
	}
	if strings.Contains(parts[0]+parts[1], `\`) {
		return s.wrong("y accepts no escapes here: use tr")
	}
	from, to := []rune(parts[0]), []rune(parts[1])
	if len(from) != len(to) {
		return s.wrong("y has sets of different lengths")
	}
	c.set = map[rune]rune{}
	for i, r := range from {
		c.set[r] = to[i]
	}
	return nil
}
