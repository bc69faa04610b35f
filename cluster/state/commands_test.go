package state

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
)

// allCommands returns an empty command of every type.
func allCommands() (all []command.Command) {
	for verb := byte(1); ; verb++ {
		c, err := command.Decode([]byte{verb, 0})
		if errors.Is(err, command.ErrNewer) {
			return all
		}
		all = append(all, c)
	}
}

// TestMachine_handlesEveryCommand applies an empty command of every type to an
// empty machine.
func TestMachine_handlesEveryCommand(t *testing.T) {
	for _, c := range allCommands() {
		func() {
			defer func() {
				if p := recover(); strings.Contains(fmt.Sprint(p), "has no handler") {
					t.Errorf("%T has no handler: add it to Machine.do in machine.go", c)
				} else if p != nil {
					t.Errorf("%T panics: %v", c, p)
				}
			}()
			New(memory{}).Apply(1, entryOf(1, c))
		}()
	}
}

// notRandom lists the commands that random logs do not use, with the reason.
var notRandom = map[string]string{
	"SetVersion": "TestReplayAndReload itself upgrades some logs",
}

// TestGenerator_createsEveryCommand verifies that random logs can contain every
// command. Only they check that a stored and loaded machine continues in the
// same way.
func TestGenerator_createsEveryCommand(t *testing.T) {
	source := generatorSource(t)
	created := map[string]bool{}
	for _, m := range regexp.MustCompile(`\bcommand\.(\w+)\{`).FindAllStringSubmatch(source, -1) {
		created[m[1]] = true
	}
	for _, c := range allCommands() {
		if name := reflect.TypeOf(c).Elem().Name(); !created[name] && notRandom[name] == "" {
			t.Errorf("random logs do not contain %s: add it to generator.command in replay_test.go", name)
		}
	}
	used := slices.Concat(allVerbs, flowVerbs, mapVerbs, goldenVerbs)
	_, body, _ := strings.Cut(source, "(g *generator) command()")
	body, _, _ = strings.Cut(body, "\n}\n")
	for _, m := range regexp.MustCompile(`(?m)^\tcase "(\w+)"`).FindAllStringSubmatch(body, -1) {
		if !slices.Contains(used, m[1]) {
			t.Errorf("random logs do not use case %q of generator.command: add it to allVerbs in replay_test.go", m[1])
		}
	}
}

// generatorSource returns the source code of the generator's methods and of the
// functions that they call.
func generatorSource(t *testing.T) string {
	t.Helper()
	files, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	var methods strings.Builder
	functions := map[string]string{} // by name
	for _, name := range files {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for function := range strings.SplitSeq(string(source), "\nfunc ") {
			if strings.HasPrefix(function, "(g *generator)") {
				methods.WriteString(function + "\n")
			} else if name, _, ok := strings.Cut(function, "("); ok {
				functions[name] = function
			}
		}
	}
	all := methods.String()
	for _, m := range regexp.MustCompile(`\b(\w+)\(`).FindAllStringSubmatch(methods.String(), -1) {
		all += functions[m[1]]
	}
	return all
}
