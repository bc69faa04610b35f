package wording

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestDocs_doNotGrow counts words as wc does, including generated pages and the design notes.
func TestDocs_doNotGrow(t *testing.T) {
	const limit = 93_000
	words := 0
	for _, pattern := range []string{"../../docs/*.md", "../../docs/*/*.md"} {
		pages, err := filepath.Glob(pattern)
		if err != nil || len(pages) == 0 {
			t.Fatalf("no pages match %s: %v", pattern, err)
		}
		for _, page := range pages {
			words += len(strings.Fields(read(t, page)))
		}
	}
	if words > limit {
		t.Errorf("the docs have %d words, and the limit is %d: delete as much as you add", words, limit)
	}
}
