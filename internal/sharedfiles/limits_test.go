package sharedfiles

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestCheck_limitsPaths(t *testing.T) {
	for name, valid := range map[string]bool{strings.Repeat("/a", maxDepth): true, strings.Repeat("/a", maxDepth+1): false, "/" + strings.Repeat("a", MaxPath): false} {
		if err := Check(bytes.NewReader((&Change{Path: name}).Line())); (err == nil) != valid {
			t.Errorf("a path of %d bytes: %v", len(name), err)
		}
	}
}

func TestListing_limitsRepeatedChanges(t *testing.T) {
	var l Listing
	c := &Change{Path: "/" + strings.Repeat("a", MaxPath-1)}
	for range maxListedBytes/MaxPath + 1 {
		if errors.Is(l.AddChange(c, "", 0), ErrTooMany) {
			return
		}
	}
	t.Error("there is no limit")
}
