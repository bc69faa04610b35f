package main

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestSecretsKeyRotate_waitsForAllSecrets(t *testing.T) {
	clitest.Canned{
		"POST /v1/secrets-keys/rotate": &wire.SecretsKeys{Active: "new", Remaining: 7, Keys: []wire.SecretsKey{{ID: "new"}, {ID: "old", Secrets: 7}}},
		"GET /v1/secrets-keys":         &wire.SecretsKeys{Active: "new", Keys: []wire.SecretsKey{{ID: "new", Secrets: 7}, {ID: "old"}, {ID: "lost", Secrets: 2}}},
	}.Serve(t)
	out := invoke(t, "", "cluster", "secrets-key", "rotate").Want(t, cli.ExitOK)
	out.Says(t, "7 secrets remain", "windrow cluster secrets-key delete old", "No server has key lost")
	if !strings.Contains(out.Stdout, "key new encrypts all secrets") {
		t.Errorf("it prints %s", out.Stdout)
	}
	if out := invoke(t, "", "cluster", "secrets-key", "list").Want(t, cli.ExitOK); !strings.Contains(out.Stdout, "old") {
		t.Errorf("it prints %s", out.Stdout)
	}
}
