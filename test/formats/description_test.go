package formats

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the descriptions, unless a format has changed incompatibly")

// facts is a set of statements about a format.
type facts map[string]bool

func (f facts) add(format string, args ...any) { f[fmt.Sprintf(format, args...)] = true }

// without returns the sorted facts that other lacks.
func (f facts) without(other facts) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(fact string) bool { return other[fact] })
}

// description describes one version of a format.
type description struct {
	// version names the constant that has the version, and its value.
	version string
	facts   facts
}

func (d description) String() string {
	return d.version + "\n\n" + strings.Join(slices.Sorted(maps.Keys(d.facts)), "\n") + "\n"
}

func parseDescription(text string) description {
	version, rest, _ := strings.Cut(text, "\n\n")
	d := description{version: version, facts: facts{}}
	for line := range strings.Lines(rest) {
		d.facts[strings.TrimSuffix(line, "\n")] = true
	}
	return d
}

// growth says whether a format can gain facts without a new version.
type growth bool

const (
	mayGrow growth = true // readers ignore what they do not know, or refuse it without harm
	frozen  growth = false
)

// incompatibleChanges lists the changes that would need a new version.
func incompatibleChanges(old, now description, canGrow growth) (changes []string) {
	if old.version != now.version {
		return nil
	}
	for _, fact := range old.facts.without(now.facts) {
		changes = append(changes, "- "+fact)
	}
	if canGrow {
		return changes
	}
	for _, fact := range now.facts.without(old.facts) {
		changes = append(changes, "+ "+fact)
	}
	return changes
}

// compare compares a format with its committed description.
func compare(t *testing.T, name string, now description, canGrow growth) {
	t.Helper()
	file := "testdata/" + name + ".txt"
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	changes := incompatibleChanges(parseDescription(string(text)), now, canGrow)
	switch {
	case len(changes) > 0:
		t.Errorf("the format has changed, but it still has %s:\n\n%s\n\n"+
			"Undo the change, or raise the version. If you have only renamed something in Go, edit test/formats/%s. "+
			"If this version was never released, delete that file, and run make generate.", now.version, strings.Join(changes, "\n"), file)
	case *update:
		if err := os.WriteFile(file, []byte(now.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	case string(text) != now.String():
		t.Errorf("test/formats/%s is out of date: run make generate", file)
	}
}

func TestIncompatibleChanges(t *testing.T) {
	old := parseDescription("v1\n\na\nb\n")
	for _, tc := range []struct {
		name, now string
		canGrow   growth
		want      []string
	}{
		{"unchanged", "v1\n\na\nb\n", frozen, nil},
		{"removed", "v1\n\na\n", mayGrow, []string{"- b"}},
		{"added", "v1\n\na\nb\nc\n", mayGrow, nil},
		{"added to a frozen format", "v1\n\na\nb\nc\n", frozen, []string{"+ c"}},
		{"new version", "v2\n\nc\n", frozen, nil},
	} {
		if got := incompatibleChanges(old, parseDescription(tc.now), tc.canGrow); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
}
