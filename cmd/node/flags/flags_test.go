package flags

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/node"
)

func TestSourcesInTheirOrder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.yaml")
	text := "http_addr: 127.0.0.1:1\nraft_addr: 127.0.0.1:2\nnode_id: file\nqueues: [a, b]\nmemory: 2GiB\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("WINDROW_RAFT_ADDR", "127.0.0.1:3")
	t.Setenv("WINDROW_NODE_ID", "env")
	t.Setenv("WINDROW_JOIN", "127.0.0.1:5,127.0.0.1:6")
	c, err := Parse("--config", file, "--node-id", "flag")
	if err != nil {
		t.Fatal(err)
	}
	if c.HTTPAddr != "127.0.0.1:1" || c.RaftAddr != "127.0.0.1:3" || c.NodeID != "flag" ||
		strings.Join(c.Queues, " ") != "a b" || strings.Join(c.Join, " ") != "127.0.0.1:5 127.0.0.1:6" || c.Memory != 2<<30 {
		t.Errorf("%+v", c)
	}
}

func TestDefaultsWork(t *testing.T) {
	c, err := Parse()
	if err != nil || c.Role != node.RoleAll || c.MaxTimeout != 24*time.Hour || c.MaxModule != 64<<20 {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestFaultsAreNamed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(file, []byte("htp_addr: x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][]string{
		"--role":                         {"--role", "king"},
		"--http-addr":                    {"--http-addr", "8080"},
		"--auth token":                   {"--http-addr", "0.0.0.0:8080"},
		"--join":                         {"--role", "worker"},
		"all or none":                    {"--tls-cert", "x"},
		"--admin-token-hash":             {"--admin-token-hash", "wrt_x"},
		"--advertise-raft HOST":          {"--raft-addr", "0.0.0.0:8090"},
		"set --advertise-raft":           {"--raft-addr", ":8090"},
		"cannot connect to this address": {"--advertise-raft", "[::]:8090"},
		"use HOST:PORT":                  {"--advertise-raft", "10.0.0.1"},
		"--max-timeout":                  {"--max-timeout", "soon"},
		"--memory":                       {"--memory", "much"},
		"--labels":                       {"--labels", "zone"},
		"--concurrency":                  {"--concurrency", "-1"},
		`unknown key "htp_addr"`:         {"--config", file},
		"no-such.yaml":                   {"--config", "no-such.yaml"},
	} {
		if _, err := Parse(args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %s", args, err, want)
		}
	}
}
