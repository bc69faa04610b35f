package e2e

import (
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestTLSInit_createsAWholeCluster starts servers and a worker with the certificates of
// one command.
func TestTLSInit_createsAWholeCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	mustCLI(t, nil, "cluster", "tls", "init", "--dir", dir, "n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1", "--worker", "w1=127.0.0.1")
	secure := func(name string) *testnode.Node {
		ca := filepath.Join(dir, "ca.pem")
		n := inprocess.NewEndToEnd(t, "--tls-ca", ca, "--tls-cert", filepath.Join(dir, name+".pem"), "--tls-key", filepath.Join(dir, name+".key"))
		n.Scheme, n.CAFile = "https", ca
		return n
	}
	c := testnode.Of(t, secure("n1"), secure("n2"), secure("n3"))
	c.Found("--role", "server")
	c.Join(secure("w1"))
	testnode.Push(t, c.Client(), guests.Echo)
	task, err := c.Workers[0].Client().Tasks.SubmitWait(t.Context(), wire.Call{Task: "echo.main", Input: []byte("1")})
	if err != nil || task.State != "success" {
		t.Errorf("%+v, %v", task, err)
	}
	mustCLI(t, c.Nodes, "cluster", "status")
}
