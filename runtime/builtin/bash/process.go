package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/pflag"
	"mvdan.cc/sh/v3/interp"
)

// process is a running program of a script.
type process struct {
	interp.HandlerContext
	ctx    context.Context
	name   string
	args   []string
	script *script
}

// Exit codes that programs share.
const (
	exitUsage    = 2
	exitTimeout  = 124
	exitNotFound = 127
	exitPipe     = 141 // as after SIGPIPE
)

// errUsage reports arguments that a program does not understand. The original program may, so this is a refusal.
var errUsage = errors.New("wrong or unsupported arguments")

// errTime is the same for a time, for which date has another exit code.
var errTime = errors.New("wrong or unsupported time")

// end reports the error of a program, and returns it as the shell's.
func (p *process) end(err error) error {
	var path *fs.PathError
	var status interp.ExitStatus
	switch {
	case err == nil, errors.As(err, &status), p.ctx.Err() != nil:
		return err
	case errors.Is(err, io.ErrClosedPipe): // the next program needs no more
		return interp.ExitStatus(exitPipe)
	case errors.As(err, &path):
		err = fmt.Errorf("%s: %w", path.Path, path.Err)
	}
	fmt.Fprintf(p.Stderr, "%s: %v\n", p.name, err)
	if errors.Is(err, errUsage) || errors.Is(err, errTime) {
		p.script.refuse(p.name, err.Error())
	}
	if errors.Is(err, errUsage) {
		return interp.ExitStatus(exitUsage)
	}
	return interp.ExitStatus(1)
}

// flags returns an empty set of flags. Call [process.parse] after you have defined them.
func (p *process) flags() *pflag.FlagSet {
	set := pflag.NewFlagSet(p.name, pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	set.SortFlags = false
	return set
}

// parse reads the flags, and leaves the other arguments in args.
func (p *process) parse(set *pflag.FlagSet) error {
	if err := set.Parse(p.args); err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	p.args = set.Args()
	return nil
}

// path returns the absolute path of a file.
func (p *process) path(name string) string { return absolutePath(p.Dir, name) }

// open opens a file for reading. The name - means stdin.
func (p *process) open(name string) (io.ReadCloser, error) {
	if name == "-" || name == "/dev/stdin" {
		return io.NopCloser(p.stdin()), nil
	}
	if name == os.DevNull {
		return io.NopCloser(strings.NewReader("")), nil
	}
	if isDevice(name) {
		return nil, fmt.Errorf("%w: the sandbox lacks %s", errUsage, name)
	}
	file, err := os.Open(p.use(accessRead, name))
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err == nil && info.IsDir() {
		_ = file.Close()
		return nil, fmt.Errorf("%s: is a directory", name)
	}
	return file, nil
}

func (p *process) stdin() io.Reader {
	if p.Stdin == nil {
		return strings.NewReader("")
	}
	return p.Stdin
}

// errStop ends a loop over lines early.
var errStop = errors.New("stop")

// lines calls a function with each line of a file, without its newline.
func (p *process) lines(name string, do func(line string) error) error {
	return p.rawLines(name, func(line string) error { return do(strings.TrimSuffix(line, "\n")) })
}

// rawLines is like lines, but keeps the newlines. The last line can lack one.
func (p *process) rawLines(name string, do func(line string) error) error {
	file, err := p.open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	reader := bufio.NewReaderSize(file, 64<<10)
	for {
		line, err := reader.ReadString('\n')
		if line != "" {
			if failed := do(line); failed != nil {
				return ignoreStop(failed)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func ignoreStop(err error) error {
	if errors.Is(err, errStop) {
		return nil
	}
	return err
}

// allLines calls a function with each line of all files, or of stdin if there is none.
func (p *process) allLines(do func(line string) error) error {
	for _, name := range p.files() {
		if err := p.lines(name, do); err != nil {
			return err
		}
	}
	return nil
}

// files returns the files among the arguments, or - for stdin.
func (p *process) files() []string {
	if len(p.args) == 0 {
		return []string{"-"}
	}
	return p.args
}

// writeLine writes a line to stdout.
func (p *process) writeLine(line string) error { return p.writeText(line + "\n") }

func (p *process) writeText(text string) error {
	_, err := io.WriteString(p.Stdout, text)
	return err
}
