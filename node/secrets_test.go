package node

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/folder"
)

func TestSecretsKey(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct {
		name, dir string
		cfg       Config
		want      bool
	}{
		{"a new single node creates a key", dir, Config{}, true},
		{"a later start with other servers keeps it", dir, Config{Join: []string{"10.0.0.2:8090"}}, true},
		{"a new server that joins others has none", t.TempDir(), Config{Join: []string{"10.0.0.1:8090"}}, false},
		{"a server of a new cluster has none", t.TempDir(), Config{BootstrapExpect: 3}, false},
	} {
		dir, err := folder.Open(c.dir, "")
		if err != nil {
			t.Fatal(err)
		}
		n := &Node{cfg: c.cfg, folder: dir}
		ring, err := n.loadKeys()
		if err != nil || (ring.Encrypting() != "") != c.want {
			t.Errorf("%s: %v, %v", c.name, (ring.Encrypting() != ""), err)
		}
		if err := dir.Close(); err != nil {
			t.Error(err)
		}
	}
}
