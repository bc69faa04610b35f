package fileset

import "testing"

func TestPatterns(t *testing.T) {
	p := NewPatterns([]string{"*.csv", "docs/", "/top.txt", "web/**/big?.bin", "./a+b/c"})
	for name, want := range map[string]bool{
		"a.csv": true, "x/y/a.csv": true, "a.csvx": false, "docs/a/b": true, "x/docs/a": true, "mydocs/a": false, "top.txt": true, "x/top.txt": false,
		"web/big1.bin": true, "web/a/b/big2.bin": true, "web/big10.bin": false, "a+b/c/d": true, "aab/c": false,
	} {
		if p.Match(name) != want {
			t.Errorf("%s: want %t", name, want)
		}
	}
}

func TestPatterns_leadIntoHiddenFolders(t *testing.T) {
	for _, pattern := range []string{".cache", ".cache/a.csv", "/.cache/a.csv", "./.cache/*.csv"} {
		if p := NewPatterns([]string{pattern}); !p.leadsInto(".cache") || p.leadsInto(".git") {
			t.Errorf("%s should lead into .cache, and nowhere else", pattern)
		}
	}
}
