package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
)

// editor runs a script of sed.
type editor struct {
	*process
	hasNewline  bool // the last line of a file can lack it, and then so does the output
	owesNewline bool // more output must start with one
	commands    []*sedCommand
	quiet       bool
	out         io.Writer
	n           int
	lines       []string // those that follow
	line, held  string
	after       []string // text to print after the line
	ended, gone bool     // the whole output ends, or this line is deleted
}

// sed edits lines.
func sed(p *process) error {
	e := &editor{process: p, out: p.Stdout}
	set := p.flags()
	set.BoolVarP(&e.quiet, "quiet", "n", false, "")
	scripts := set.StringArrayP("expression", "e", nil, "")
	extended := set.BoolP("regexp-extended", "E", false, "")
	set.BoolVarP(extended, "regexp-extended-gnu", "r", false, "")
	inPlace := set.StringP("in-place", "i", "", "")
	set.Lookup("in-place").NoOptDefVal = " "
	for i, arg := range p.args {
		if suffix, ok := strings.CutPrefix(arg, "-i"); ok && suffix != "" && suffix != "n" {
			p.args[i] = "--in-place=" + suffix
		}
	}
	if err := p.parse(set); err != nil {
		return err
	}
	if len(*scripts) == 0 {
		if len(p.args) == 0 {
			return fmt.Errorf("%w: pass a script such as s/a/b/", errUsage)
		}
		*scripts, p.args = p.args[:1], p.args[1:]
	}
	parser := sedParser{strings.Join(*scripts, "\n"), *extended}
	var err error
	if e.commands, err = parser.commands(false); err != nil {
		return err
	}
	if !set.Changed("in-place") {
		return e.edit(p.files())
	}
	for _, name := range p.args {
		var edited bytes.Buffer
		e.out, e.n, e.ended, e.owesNewline = &edited, 0, false, false
		if err := e.edit([]string{name}); err != nil {
			return err
		}
		if backup := strings.TrimSpace(*inPlace); backup != "" {
			if err := os.Rename(p.path(name), p.path(name+backup)); err != nil {
				return err
			}
		}
		if err := os.WriteFile(p.path(name), edited.Bytes(), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func (e *editor) edit(files []string) error {
	for _, name := range files {
		if err := e.rawLines(name, func(line string) error { e.lines = append(e.lines, line); return nil }); err != nil {
			return err
		}
	}
	for len(e.lines) > 0 && !e.ended {
		e.next()
		e.gone = false
		if err := e.run(e.commands); err != nil {
			return err
		}
		if err := e.finish(); err != nil {
			return err
		}
	}
	e.lines = nil
	return nil
}

func (e *editor) next() {
	e.line, e.hasNewline = strings.CutSuffix(e.lines[0], "\n")
	e.lines, e.n = e.lines[1:], e.n+1
}

// finish prints the line after all commands.
func (e *editor) finish() error {
	if !e.quiet && !e.gone {
		e.after = append([]string{e.line}, e.after...)
	}
	for _, text := range e.after {
		if err := e.write(text); err != nil {
			return err
		}
	}
	e.after = nil
	return nil
}

func (e *editor) write(text string) error {
	if e.owesNewline {
		text = "\n" + text
	}
	isAppending := len(e.after) > 1
	e.owesNewline = !e.hasNewline && !isAppending
	if !e.owesNewline {
		text += "\n"
	}
	_, err := io.WriteString(e.out, text)
	return err
}

func (e *editor) run(commands []*sedCommand) error {
	for _, c := range commands {
		if !e.applies(c) {
			continue
		}
		if err := e.execute(c); err != nil || e.gone || e.ended {
			return err
		}
	}
	return nil
}

func (e *editor) matches(a *sedAddress) bool {
	return a.pattern != nil && a.pattern.MatchString(e.line) || a.last && len(e.lines) == 0 || a.line > 0 && a.line == e.n
}

func (e *editor) applies(c *sedCommand) bool {
	found := c.from == nil || c.inside || e.matches(c.from)
	if c.to != nil && found {
		begins := !c.inside
		switch {
		case c.to.line > 0:
			c.inside = e.n < c.to.line
		case begins && c.to.pattern != nil: // the end is on a later line
			c.inside = true
		default:
			c.inside = !e.matches(c.to)
		}
	}
	return found != c.negated
}

func (e *editor) execute(c *sedCommand) error {
	switch c.name {
	case '{':
		return e.run(c.block)
	case 's':
		return e.substitute(c)
	case 'y':
		e.line = strings.Map(func(r rune) rune {
			if to, ok := c.set[r]; ok {
				return to
			}
			return r
		}, e.line)
	case 'd':
		e.gone = true
	case 'p':
		return e.write(e.line)
	case '=':
		return e.write(strconv.Itoa(e.n))
	case 'q':
		e.ended = true
	case 'a':
		e.after = append(e.after, c.text)
	case 'i':
		return e.write(c.text)
	case 'c':
		e.gone = true
		if !c.inside {
			return e.write(c.text)
		}
	case 'n':
		if err := e.finish(); err != nil || len(e.lines) == 0 {
			e.gone, e.ended = true, true
			return err
		}
		e.next()
	case 'h':
		e.held = e.line
	case 'H':
		e.held += "\n" + e.line
	case 'g':
		e.line = e.held
	case 'G':
		e.line += "\n" + e.held
	case 'x':
		e.line, e.held = e.held, e.line
	}
	return nil
}

// substitute is the command s.
func (e *editor) substitute(c *sedCommand) error {
	var out []byte
	end, n := 0, 0
	for _, found := range c.pattern.FindAllStringSubmatchIndex(e.line, -1) {
		n++
		if n < c.nth || n > max(c.nth, 1) && !c.global {
			continue
		}
		out = append(out, e.line[end:found[0]]...)
		out = c.pattern.ExpandString(out, c.with, e.line, found)
		end = found[1]
	}
	if out == nil && end == 0 && (n == 0 || n < c.nth) {
		return nil
	}
	e.line = string(out) + e.line[end:]
	if c.prints {
		return e.write(e.line)
	}
	return nil
}
