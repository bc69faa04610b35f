package packaging

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var optionLine = regexp.MustCompile(`(?m)^(?:# )?([a-z_]+): .+$`)

// TestDebianConfig_hasValidOptions verifies that the options in the configuration file of
// the Debian package exist, also those in comments.
func TestDebianConfig_hasValidOptions(t *testing.T) {
	config, err := os.ReadFile(filepath.Join("debian", "windrowd.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	reference, err := os.ReadFile(filepath.Join("..", "docs", "reference", "configuration.md"))
	if err != nil {
		t.Fatal(err)
	}
	options := optionLine.FindAllStringSubmatch(string(config), -1)
	if len(options) < 4 {
		t.Fatalf("found only %d options", len(options))
	}
	for _, o := range options {
		if !strings.Contains(string(reference), "| `"+o[1]+"` |") {
			t.Errorf("windrowd has no option %s", o[1])
		}
	}
}
