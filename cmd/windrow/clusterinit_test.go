package main

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
)

// clusterFile returns a file that `windrow cluster init` has written.
func clusterFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func nodeConfig(t *testing.T, dir, node string) map[string]any {
	t.Helper()
	var config map[string]any
	if err := yaml.Unmarshal([]byte(clusterFile(t, dir, node, "windrowd.yaml")), &config); err != nil {
		t.Fatal(err)
	}
	return config
}

func TestClusterInit_configuresAllNodes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "jobs' cluster")
	invoke(t, "", "cluster", "init", "--dir", dir, "n1=10.0.0.1,n1.example", "n2=10.0.0.2", "n3=fd00::3", "--worker", "01=w1.example").Want(t, cli.ExitOK)
	token := strings.TrimSpace(clusterFile(t, dir, "admin.token"))
	reference := clusterFile(t, "..", "..", "docs", "reference", "configuration.md")
	roots := x509.NewCertPool()
	roots.AddCert(certificate(t, dir, "ca"))
	for node, host := range map[string]string{"n1": "10.0.0.1", "n2": "10.0.0.2", "n3": "fd00::3", "01": "w1.example"} {
		config := nodeConfig(t, dir, node)
		for key := range config {
			if !strings.Contains(reference, "| `"+key+"` |") {
				t.Errorf("windrowd has no option %s", key)
			}
		}
		if config["node_id"] != node {
			t.Errorf("%s has the id %v", node, config["node_id"])
		}
		if got, want := fmt.Sprint(config["join"]), "[10.0.0.1:8090 10.0.0.2:8090 [fd00::3]:8090]"; got != want {
			t.Errorf("%s joins %s", node, got)
		}
		if _, err := certificate(t, filepath.Join(dir, node), "node").Verify(x509.VerifyOptions{DNSName: host, Roots: roots, CurrentTime: clitest.Noon}); err != nil {
			t.Errorf("%s: %v", node, err)
		}
		if server := node != "01"; (config["bootstrap_expect"] == 3) != server || (config["role"] == "worker") == server ||
			(config["admin_token_hash"] == fmt.Sprintf("%x", sha256.Sum256([]byte(token)))) != server {
			t.Errorf("%s has %v", node, config)
		}
		if _, err := os.Stat(filepath.Join(dir, node, "secrets.key")); (err == nil) != (node != "01") {
			t.Errorf("the secrets key of %s: %v", node, err)
		}
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `. "$1" && cat "$WINDROW_TLS_CA" && echo "$WINDROW_TOKEN $WINDROW_SERVER"`, "sh",
		filepath.Join(dir, "admin.env")).Output()
	if want := clusterFile(t, dir, "ca.pem") + token + " https://10.0.0.1:8080,https://10.0.0.2:8080,https://[fd00::3]:8080\n"; err != nil ||
		string(out) != want {
		t.Errorf("%s: %v, %s", "admin.env", err, out)
	}
}

func TestClusterInit_refusesNamesThatNodesRefuse(t *testing.T) {
	invoke(t, "", "cluster", "init", "--dir", t.TempDir(), "n@1=10.0.0.1").Want(t, cli.ExitUsage).Says(t, "not a valid node name")
}

func TestClusterInit_keepsKeysAndOwnOptions(t *testing.T) {
	dir := t.TempDir()
	invoke(t, "", "cluster", "init", "--dir", dir, "n1=10.0.0.1").Want(t, cli.ExitOK)
	kept := []string{"ca.pem", "ca.key", "admin.token", "secrets.key", filepath.Join("n1", "node.key")}
	before := map[string]string{}
	for _, name := range kept {
		before[name] = clusterFile(t, dir, name)
	}
	own := clusterFile(t, dir, "n1", "windrowd.yaml") + "backup_dir: /mnt/backup\n"
	if err := os.WriteFile(filepath.Join(dir, "n1", "windrowd.yaml"), []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "cluster", "init", "--dir", dir, "n1=10.0.0.7", "n2=10.0.0.2").Want(t, cli.ExitOK)
	for _, name := range kept {
		if clusterFile(t, dir, name) != before[name] {
			t.Errorf("%s has changed", name)
		}
	}
	if config := nodeConfig(t, dir, "n1"); config["backup_dir"] != "/mnt/backup" || config["advertise_raft"] != "10.0.0.7:8090" {
		t.Errorf("%v", config)
	}
}
