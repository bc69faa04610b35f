package main

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestSecretsKeyRotate_waitsForAllSecrets(t *testing.T) {
	canned{
		"POST /v1/secrets-keys/rotate": &wire.SecretsKeys{Active: "new", Remaining: 7, Keys: []wire.SecretsKey{{ID: "new"}, {ID: "old", Secrets: 7}}},
		"GET /v1/secrets-keys":         &wire.SecretsKeys{Active: "new", Keys: []wire.SecretsKey{{ID: "new", Secrets: 7}, {ID: "old"}, {ID: "lost", Secrets: 2}}},
	}.serve(t)
	out := invoke(t, "", "secrets-key", "rotate").want(t, exitOK)
	out.says(t, "7 secrets remain", "windrow cluster secrets-key delete old", "No server has key lost")
	if !strings.Contains(out.stdout, "key new encrypts all secrets") {
		t.Errorf("it prints %s", out.stdout)
	}
	if out := invoke(t, "", "secrets-key", "list").want(t, exitOK); !strings.Contains(out.stdout, "old") {
		t.Errorf("it prints %s", out.stdout)
	}
}
