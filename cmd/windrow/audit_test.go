package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestAuditVerify_findsChangedAndMissingEntries(t *testing.T) {
	var records []wire.AuditRecord // newest first
	var hash [32]byte
	for i := range 4 {
		entry, err := json.Marshal(wire.AuditEntry{Token: "ann", Path: "/v1/<&>", Status: 200 + i})
		if err != nil {
			t.Fatal(err)
		}
		hash = sha256.Sum256(append(hash[:], entry...))
		records = append([]wire.AuditRecord{{Number: uint64(i), Hash: hex.EncodeToString(hash[:]), Entry: entry}}, records...)
	}
	clitest.Canned{"GET /v1/audit?limit=1000": clitest.List(records...)}.Serve(t)
	if o := invoke(t, "", "cluster", "audit", "verify").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, records[0].Hash) {
		t.Error(o.Stdout)
	}
	exported := invoke(t, "", "cluster", "audit", "list", "--limit", "0", "-o", "json").Want(t, cli.ExitOK).Stdout
	lines := strings.SplitAfter(strings.TrimSpace(exported), "\n")
	file := filepath.Join(t.TempDir(), "audit.json")
	for text, code := range map[string]int{
		exported: cli.ExitOK,
		strings.Replace(exported, `"status":201`, `"status":403`, 1): cli.ExitFailed,
		strings.Replace(exported, lines[2], "", 1):                   cli.ExitFailed,
		lines[0] + lines[1]: cli.ExitFailed,
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		invoke(t, "", "cluster", "audit", "verify", file).Want(t, code)
	}
}
