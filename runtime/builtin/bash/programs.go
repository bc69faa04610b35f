package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/u-root/u-root/pkg/core"
	"github.com/u-root/u-root/pkg/core/base64"
	"github.com/u-root/u-root/pkg/core/chmod"
	"github.com/u-root/u-root/pkg/core/cp"
	"github.com/u-root/u-root/pkg/core/mkdir"
	"github.com/u-root/u-root/pkg/core/mktemp"
	"github.com/u-root/u-root/pkg/core/mv"
	"github.com/u-root/u-root/pkg/core/rm"
	"github.com/u-root/u-root/pkg/core/touch"
	"mvdan.cc/sh/v3/interp"
)

// binaries is the folder in which scripts expect programs.
const binaries = "/usr/bin"

// findRunner returns the function for a program, or nil.
func findRunner(name string) func(*process) error {
	switch name {
	case "base64":
		return ofURoot(base64.New)
	case "chmod":
		return ofURoot(chmod.New)
	case "cp":
		return ofURoot(cp.New)
	case "mkdir":
		return ofURoot(mkdir.New)
	case "mktemp":
		return ofURoot(mktemp.New)
	case "mv":
		return ofURoot(mv.New)
	case "rm":
		return ofURoot(rm.New)
	case "touch":
		return ofURoot(touch.New)
	}
	return own()[name]
}

// own returns the programs of this package.
func own() map[string]func(*process) error {
	return map[string]func(*process) error{
		"basename": basename, "bash": shell, "cat": cat, "curl": curl, "cut": cut, "date": date, "dirname": dirname, "env": env,
		"find": find, "grep": grep, "gunzip": zip, "gzip": zip, "head": head, "hostname": hostname, "jq": jq, "ls": ls, "md5sum": checksum, "nproc": nproc, "rmdir": rmdir, "sed": sed,
		"seq": seq, "sh": shell, "sha1sum": checksum, "sha256sum": checksum, "sha512sum": checksum, "sleep": sleep, "sort": sortLines, "tac": tac, "tail": tailLines, "tar": archiver, "tee": tee, "timeout": timeout,
		"tr": tr, "uname": uname, "uniq": uniq, "wc": wc, "whoami": whoami, "xargs": xargs, "zcat": zip,
	}
}

// ofURoot runs a program of u-root.
func ofURoot(create func() core.Command) func(*process) error {
	return func(p *process) error {
		if err := p.checkOperands(); err != nil {
			return err
		}
		p.useOperands()
		c := create()
		c.SetIO(p.stdin(), p.Stdout, p.Stderr)
		c.SetWorkingDir(p.Dir)
		c.SetLookupEnv(func(name string) (string, bool) {
			v := p.Env.Get(name)
			return v.Str, v.Set
		})
		err := c.RunContext(p.ctx, p.args...)
		if err != nil && strings.Contains(err.Error(), "flag provided but not defined") { // package flag has no type for it
			return fmt.Errorf("%w: %w", errUsage, err)
		}
		return err
	}
}

// checkOperands refuses what the programs of u-root would take for ordinary files.
func (p *process) checkOperands() error {
	for i, arg := range p.args {
		if arg == "--" {
			break
		}
		if i > 0 && isOption(arg) && !isOption(p.args[i-1]) {
			return fmt.Errorf("%w: put %s first", errUsage, arg)
		}
		if isDevice(arg) {
			return fmt.Errorf("%w: the sandbox lacks %s", errUsage, arg)
		}
	}
	return nil
}

// execute runs a program, as the shell's handler.
func (s *script) execute(ctx context.Context, args []string) error {
	p := &process{HandlerContext: interp.HandlerCtx(ctx), ctx: ctx, name: filepath.Base(args[0]), args: args[1:], script: s}
	run := findRunner(p.name)
	if strings.Contains(args[0], "/") && !isProgramPath(args[0]) {
		run = nil
		if text, err := p.read(args[0]); err == nil {
			var options []string
			p.name, options = interpreterOf(string(text))
			p.args, run = slices.Concat(options, args), findRunner(p.name)
		}
	}
	if run != nil {
		return p.end(run(p))
	}
	problem := "command not found: " + advice(p.name)
	s.refuse(p.name, problem)
	fmt.Fprintf(p.Stderr, "%s: %s\n", p.name, problem)
	return interp.ExitStatus(exitNotFound)
}

// isProgramPath reports whether a path is in one of the system's folders for programs.
func isProgramPath(path string) bool {
	return slices.Contains([]string{binaries, "/bin", "/sbin", "/usr/sbin", "/usr/local/bin"}, filepath.Dir(path))
}

// interpreterOf returns the program that runs an executable file, and its options.
func interpreterOf(text string) (string, []string) {
	if strings.HasPrefix(text, "\x7fELF") {
		return "ld.so", nil
	}
	line, _, _ := strings.Cut(text, "\n")
	line, hasShebang := strings.CutPrefix(line, "#!")
	if words := strings.Fields(line); hasShebang && len(words) > 0 {
		return filepath.Base(words[0]), words[1:]
	}
	return "bash", nil
}

// lookUp reports whether the shell has a program for which a script looks. A missing one is refused, because the script would skip its work.
func (s *script) lookUp(path string) bool {
	name := filepath.Base(path)
	found := findRunner(name) != nil
	if !found && !interp.IsBuiltin(name) && !s.hasFunction(name) {
		s.refuse(name, "command not found: "+advice(name))
	}
	return found
}

// prepareCall checks each command before it runs. It lets `command -v` and the like find the programs, which are no files.
func (s *script) prepareCall(ctx context.Context, args []string) ([]string, error) {
	s.checkBuiltin(ctx, args)
	switch name := args[0]; {
	case s.hasFunction(name) || len(args) == 1:
		return args, nil
	case name == "trap":
		return s.withoutSignals(args), nil
	case name == "which", name == "type", name == "hash", name == "command" && args[1] == "-v":
		return s.answerLookup(args), nil
	}
	return withWholeLines(args), nil
}

// answerLookup returns a command that prints what which, type, hash or command -v would.
func (s *script) answerLookup(args []string) []string {
	var lines []string
	for _, name := range slices.DeleteFunc(slices.Clone(args[1:]), isOption) {
		path := filepath.Join(binaries, filepath.Base(name))
		switch found := s.lookUp(name); {
		case !found && (args[0] == "which" || args[0] == "hash"):
			return []string{"false"}
		case !found:
			return args
		case args[0] == "hash":
		case args[1] == "-t":
			lines = append(lines, "file\n")
		case args[0] == "type" && !isOption(args[1]):
			lines = append(lines, name+" is "+path+"\n")
		default:
			lines = append(lines, path+"\n")
		}
	}
	return []string{"printf", "%s", strings.Join(lines, "")}
}

// advice says what to use instead of a program that does not exist.
func advice(name string) string {
	switch name = strings.TrimRight(name, "0123456789."); name {
	case "python", "pip", "uv":
		return "write the script as a task in Python, whose packages windrow push installs"
	case "node", "npm", "npx":
		return "write the script as a task in JavaScript"
	case "psql", "mysql", "sqlite":
		return "use the task windrow.sql, or a driver in a task in Python"
	case "aws", "s3cmd":
		return "use the tasks windrow.s3_get and windrow.s3_put, or boto3 in a task in Python"
	case "mail", "sendmail":
		return "use the task windrow.mail"
	case "awk", "perl", "ruby":
		return "use cut, sed or jq, or a task in Python"
	case "docker", "kubectl", "podman", "ssh", "scp", "rsync", "git", "sudo", "systemctl":
		return "a sandbox reaches other systems only through connections: use their HTTP API, with curl or in a task in Python"
	case "wget":
		return "use curl"
	}
	return "a sandbox has only the programs in docs/reference/builtin-tasks.md. Write it as a task in Python, or compile the program to WebAssembly and upload it as a module"
}
