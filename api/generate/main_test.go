package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestGeneratedFiles_areCurrent(t *testing.T) {
	const root = "../.."
	files, err := generate(root)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range files {
		if got, err := os.ReadFile(filepath.Join(root, path)); err != nil || string(got) != want {
			t.Errorf("%s is out of date: run make generate", path)
		}
	}
}
