// Command bash is the built-in task windrow.bash: it runs shell scripts in the sandbox.
//
// The sandbox has no processes. So the shell interprets the script itself, and the small
// programs that scripts use, such as grep, are functions of this module. build.sh compiles
// it to the file that windrowd contains. It also runs as an ordinary program:
//
//	go run ./runtime/builtin/bash bash '{"command": "seq 3 | tail -n 1"}'
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"strings"

	"github.com/windrow-dev/windrow/sdk/guest"
)

// Input has the arguments of the task. runtime/builtin/tasks/builtin/shell.py describes
// them for callers.
type Input struct {
	Command          string            `json:"command" windrow:"arg=0"`
	Env              map[string]string `json:"env,omitempty"`
	Stdin            json.RawMessage   `json:"stdin,omitempty"`
	Check            *bool             `json:"check,omitempty"`
	OptionalPrograms []string          `json:"optional_programs,omitempty"`
	ReportFiles      bool              `json:"report_files,omitempty"`
}

// Ended is the result if the caller accepts any exit code.
type Ended struct {
	ExitCode int      `json:"exit_code"`
	Output   string   `json:"output"` // with stderr
	Files    []Access `json:"files,omitempty"`
	Unset    []string `json:"unset,omitempty"` // variables
}

var _ = guest.Handle("bash", func(ctx *guest.Context, in Input) (any, error) {
	var output, all bytes.Buffer
	var stderr tail
	s := &script{
		env: in.Env, stdin: bytes.NewReader(textOf(in.Stdin)), dial: ctx.DialContext,
		stdout: each{os.Stdout, &output, &all}, stderr: each{os.Stdout, &stderr, &all},
	}
	if in.ReportFiles {
		s.accesses = &accessLog{seen: map[Access]bool{}}
	}
	code, err := s.runChecked(ctx, in.Command, in.OptionalPrograms)
	if refused, ok := errors.AsType[*refusal](err); ok {
		return nil, guest.Fatal(guest.Errorf("command_not_found", "%v", refused))
	}
	switch {
	case err != nil:
		return nil, err
	case in.Check != nil && !*in.Check, in.ReportFiles && code == 0:
		return Ended{code, valid(&all), s.accesses.all(), s.accesses.unsetVariables()}, nil
	case code != 0:
		return nil, guest.Errorf("command_failed", "exit code %d%s", code, stderr.reason())
	}
	return valid(&output), nil
})

func main() { guest.Main() }

// textOf returns a text as it is, and any other value as JSON.
func textOf(value json.RawMessage) []byte {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return []byte(text)
	}
	return value
}

// valid returns output without its last newline, like $(…) in a shell.
func valid(b *bytes.Buffer) string {
	return strings.ToValidUTF8(strings.TrimRight(b.String(), "\n"), "�")
}
