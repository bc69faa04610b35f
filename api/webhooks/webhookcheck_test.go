package webhooks

import (
	"os"
	"strings"
	"testing"
)

// A webhook accepts every event type in docs/reference/events.md.
func TestWebhook_acceptsEveryEventType(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/events.md")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for line := range strings.Lines(string(page)) {
		name, _, isType := strings.Cut(strings.TrimPrefix(line, "| `"), "` |")
		if !isType || !strings.Contains(name, ".") || strings.Contains(name, "`") {
			continue
		}
		count++
		if why := noEvent(name); why != "" {
			t.Errorf("%s %s", name, why)
		}
	}
	if count < 10 {
		t.Errorf("docs/reference/events.md has only %d types", count)
	}
}
