package cli

import (
	"errors"
	"os"
	"testing"
)

func TestDestination_allowsOnlyNewVisibleOrNamedFiles(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = root.Close() })
	if err := errors.Join(root.Mkdir(".git", 0o700), root.Mkdir("src", 0o700), root.WriteFile("src/old", nil, 0o600), root.Symlink(".git", "link")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		output, named string
		allowed       bool
	}{
		{"src/new", "", true}, {"src/old", "src/old", true}, {".env", ".env", true}, {".cache/new", ".cache", true},
		{"src/old", "", false}, {"src/old", "src", false}, {"src/old", "*", false}, {"src", "", false},
		{".git/config", "*", false}, {"src/.envrc", "src", false}, {"new/.git/config", "", false}, {"link/config", "", false},
	} {
		if err := (Destination{Named: []string{c.named}}).check(root, c.output); (err == nil) != c.allowed {
			t.Errorf("%+v: %v", c, err)
		}
		if err := (Destination{Overwrite: true}).check(root, c.output); err != nil {
			t.Errorf("%s with --overwrite: %v", c.output, err)
		}
	}
}
