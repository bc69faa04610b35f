package node_test

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/peer/peertest"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// awaitProblem waits until the overview of a server lists an error.
func awaitProblem(t *testing.T, n *inprocess.Node, want string) {
	t.Helper()
	testnode.Poll(t, want, func() error {
		if problems := fmt.Sprint(got(n.Client().Overview(t.Context(), time.Hour)).Problems); !strings.Contains(problems, "error "+want) {
			return errors.New(problems)
		}
		return nil
	})
}

func metricsOf(n *inprocess.Node) string { return string(n.Do("GET", "/metrics", nil).Body) }

func TestServerWithoutItsKey_isReportedAndFailsNoTask(t *testing.T) {
	t.Parallel()
	p := make(puppets, 8)
	first := inprocess.New(t, "--role", "server", "--secrets-key-file", testnode.SecretsKey(t)).UseScript(nil)
	first.Start()
	c := first.Client()
	got(c.Secrets.Put(t.Context(), "token", wire.SecretSettings{Value: "hunter2hunter2", Modules: []string{"*"}}))
	got(c.Connections.Put(t.Context(), "api", wire.ConnectionSettings{BaseURL: tokenChecker(t), Token: new("${secrets.token}")}))
	keyless := inprocess.New(t, "--node-id", "n2", "--join", first.RaftAddr, "--egress-allow", "127.0.0.1").UseScript(p.run)
	keyless.Start()

	a := p.start(t, c)
	wantIn(t, <-hostCall(a, abi.OpSecret, "token"), "hunter2hunter2")
	wantIn(t, <-hostCall(a, abi.OpHTTP, getAPI), "token of 14")
	awaitProblem(t, first, "Node n2: The node lacks the key")
	wantIn(t, metricsOf(keyless), "windrow_secrets_keys_missing 1")
	wantIn(t, metricsOf(first), "windrow_secrets_keys_missing 0")
}

func TestHealth_coversFailingBackups(t *testing.T) {
	t.Parallel()
	n := inprocess.New(t, "--node-id", "n1", "--backup-dir", "/proc").UseScript(nil)
	n.Start()
	awaitProblem(t, n, "Node n1: The last scheduled backup has failed")
	wantIn(t, metricsOf(n), "windrow_backup_failing 1")
}

func TestWorker_reportsItsOwnCertificateAndMetrics(t *testing.T) {
	t.Parallel()
	ca, expires := peertest.NewAuthority(t), time.Now().Add(30*time.Minute)
	flags := func(f peer.Files) []string {
		return []string{"--auth", "token", "--tls-cert", f.Cert, "--tls-key", f.Key, "--tls-ca", f.CA}
	}
	s := inprocess.New(t, flags(ca.Issue("127.0.0.1", "windrow://server"))...).UseScript(nil)
	s.Start()
	w := startWorker(t, s, "w1", nil, flags(ca.IssueAs("127.0.0.1", func(c *x509.Certificate) { c.NotAfter = expires }, "windrow://worker"))...)
	awaitProblem(t, s, "Node w1: The node's certificate expires")
	check := func(strangerStatus int) {
		t.Helper()
		w.Token = s.Token
		text := metricsOf(w)
		wantIn(t, text, fmt.Sprint("windrow_certificate_expiry_timestamp_seconds ", float64(expires.Unix())))
		if strings.Contains(text, "windrow_leader") {
			t.Error("the worker reports the metrics of a server")
		}
		w.Token = ""
		if status := w.Do("GET", "/metrics", nil).Status; status != strangerStatus {
			t.Errorf("without a token: status %d", status)
		}
	}
	check(http.StatusUnauthorized)
	s.Stop()
	check(http.StatusServiceUnavailable)
	s.Start()
}

func TestPush_saysThatItCannotReachAWorker(t *testing.T) {
	t.Parallel()
	s := inprocess.New(t, "--role", "server", "--auth", "token").UseScript(nil)
	s.Start()
	startWorker(t, s, "w1", nil, "--advertise-raft", "127.0.0.1:4")
	testnode.Poll(t, "the error", func() error {
		_, _, err := s.Client().Modules.Push(t.Context(), "m", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"main"}]`)))
		if codeOf(err) != wire.CodeConflict || !strings.Contains(err.Error(), "cannot reach its workers (worker w1") {
			return fmt.Errorf("the push returns %w", err)
		}
		return nil
	})
}
