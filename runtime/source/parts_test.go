package source

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// withPackages returns an archive with a file job.py, and packages that have one file each.
func withPackages(t testing.TB, job string, packages ...string) []byte {
	dir, files := t.TempDir(), map[string]string{}
	var lists [][]string
	for i, text := range append([]string{job}, packages...) {
		name := "job.py"
		if i > 0 {
			name = "site-packages/" + text + ".py"
			lists = append(lists, []string{name})
		}
		files[name] = filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(files[name], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var b bytes.Buffer
	if err := Write(&b, Manifest{Language: "python", Entry: "job"}, files, lists...); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func split(t *testing.T, b []byte) Pieces {
	t.Helper()
	p, err := Split(b)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestSplit_findsTheSamePartForTheSamePackage(t *testing.T) {
	whole := withPackages(t, "one", "a", "b", "c")
	first, second := split(t, whole), split(t, withPackages(t, "two", "b"))
	if len(first.Parts) != 3 || len(first.Present) != 3 || first.Size() != int64(len(whole)) || first.Parts[1] != second.Parts[0] {
		t.Fatalf("got %v and %v", first.Parts, second.Parts)
	}
	if files, err := Files(whole); err != nil || len(files) != 4 {
		t.Errorf("got %v, %v", files, err)
	}
	last := first.Parts[2].Digest
	if p := split(t, first.With([]string{last})); !bytes.Equal(p.Head, first.Head) || !reflect.DeepEqual(p.Present, map[string][]byte{last: first.Present[last]}) {
		t.Errorf("with one part, got %v", p.Present)
	}
	whole[len(whole)-20]++
	if _, err := Split(whole); err == nil || !strings.Contains(err.Error(), "are not parts") {
		t.Errorf("with a changed part, got %v", err)
	}
}

func TestWrite_joinsPackagesBeyondTheLimit(t *testing.T) {
	var packages []string
	for i := range MaxParts + 2 {
		packages = append(packages, fmt.Sprint("p", i))
	}
	b := withPackages(t, "", packages...)
	m, err := Check(b)
	if files, _ := Files(b); err != nil || len(m.Parts) != MaxParts || len(files) != MaxParts+3 {
		t.Errorf("got %d parts, %d files, %v", len(m.Parts), len(files), err)
	}
}

func TestCheckParts_refuses(t *testing.T) {
	good := partOf([]byte("a"))
	for name, parts := range map[string][]Part{
		"a path": {{"sha256:" + strings.Repeat("../.", 16), 1}}, "no size": {{good.Digest, -1}}, "twice": {good, good},
		"an overflow": {good, {partOf(nil).Digest, 1<<63 - 1}}, "too many": slices.Repeat([]Part{good}, MaxParts+1),
	} {
		if checkParts(parts) == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func FuzzSplit(f *testing.F) {
	f.Add(withPackages(f, "one", "a", "b"))
	f.Fuzz(func(t *testing.T, b []byte) {
		var p Pieces
		var err error
		peakmem.Check(t, 32<<20, func() { p, err = Split(b) })
		if err != nil {
			return
		}
		var all []string
		for _, part := range p.Parts {
			all = append(all, part.Digest)
		}
		if !bytes.Equal(p.With(all), b) {
			t.Error("the pieces are not the upload")
		}
	})
}
