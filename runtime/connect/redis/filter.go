package redis

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// filter sends the commands of a driver to the server. It writes them again, so that the
// server reads exactly the commands that the rules have seen.
type filter struct {
	*relay.Relay
	state

	line []byte // reused
}

// maxName is longer than the name of any command.
const maxName = 128

// run returns nil if the driver leaves between two commands.
func (f *filter) run() error {
	for {
		more, err := f.Next()
		if !more {
			return err
		}
		if err := f.command(); err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				return relay.ErrUnfinished
			}
			return err
		}
	}
}

// command sends one command.
func (f *filter) command() error {
	if start, err := f.In.Peek(1); err != nil {
		return err
	} else if start[0] != '*' {
		return f.typed()
	}
	count, err := readNumber(f.In, '*', maxArgs)
	if err != nil || count == 0 {
		return err
	}
	name, err := readArg(f.In, maxName)
	if err != nil {
		return err
	}
	key := wordOf(name)
	f.Expect()
	args, rule := [][]byte{name}, f.ruleFor(key)
	for held := 0; rule != nil && len(args) < count; {
		arg, err := readArg(f.In, maxHeld-held)
		if err != nil {
			return err
		}
		held += len(arg) + 32
		if held > maxHeld {
			return errMalformed
		}
		args = append(args, arg)
		if key == "SCRIPT" && wordOf(args[1]) == "LOAD" {
			rule = nil // a script can have any size
		}
	}
	if rule != nil {
		return f.decide(rule, args)
	}
	f.used = f.used || !logins[key]
	f.line = appendNumber(f.line[:0], '*', count)
	for _, arg := range args {
		f.line = appendArg(f.line, arg)
	}
	if _, err := f.Out.Write(f.line); err != nil {
		return err
	}
	return f.copyArgs(count - len(args))
}

// copyArgs sends the next n arguments.
func (f *filter) copyArgs(n int) error {
	for range n {
		size, err := readNumber(f.In, '$', maxArg)
		if err != nil {
			return err
		}
		f.line = appendNumber(f.line[:0], '$', size)
		if _, err := f.Out.Write(f.line); err != nil {
			return err
		}
		if err := f.Copy(int64(size)); err != nil {
			return err
		}
		var end [2]byte
		if _, err := io.ReadFull(f.In, end[:]); err != nil {
			return err
		}
		if end != [2]byte{'\r', '\n'} {
			return errMalformed
		}
		if _, err := f.Out.Write(end[:]); err != nil {
			return err
		}
	}
	return nil
}

// typed sends a command in the format for people: words in one line.
func (f *filter) typed() error {
	line, err := readLine(f.In)
	if err != nil {
		return err
	}
	if bytes.ContainsAny(line, `"'\`) {
		return errMalformed
	}
	args := bytes.Fields(bytes.Clone(line))
	if len(args) == 0 {
		return nil
	}
	f.Expect()
	name := wordOf(args[0])
	if rule := f.ruleFor(name); rule != nil {
		return f.decide(rule, args)
	}
	f.used = f.used || !logins[name]
	return f.send(args)
}

// decide sends a command for which there is a rule.
func (f *filter) decide(rule rule, args [][]byte) error {
	name := wordOf(args[0])
	instead, refused := rule(&f.state, args)
	f.used = f.used || !logins[name]
	if refused != "" {
		// The server itself sends the error, so that it comes after the answers to earlier
		// commands: it repeats the name of an unknown command.
		text := fmt.Sprintf("%s is refused for tasks: %s", name, refused)
		f.Refuse("the Redis command " + text)
		instead = [][]byte{[]byte(text[:min(len(text), maxName)])}
	}
	return f.send(instead)
}

func (f *filter) send(args [][]byte) error {
	_, err := f.Out.Write(appendCommand(nil, args...))
	return err
}
