package hostcalls

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// connectionTestTime limits the time of a connection test.
const connectionTestTime = 15 * time.Second

// TestConnection implements settings.Backend.
func (l *Local) TestConnection(ctx context.Context, namespace, name string) wire.ConnectionTest {
	ctx, cancel := context.WithTimeout(ctx, connectionTestTime)
	defer cancel()
	start := time.Now()
	status, err := l.testConnection(ctx, namespace, name)
	result := wire.ConnectionTest{OK: err == nil, TookMS: float64(time.Since(start).Microseconds()) / 1000, ServerVersion: status.Version, TLS: status.TLS}
	if err != nil {
		result.Error = connect.Describe(err)
	}
	for _, w := range status.Warnings {
		result.Warnings = append(result.Warnings, wire.Finding{Severity: wire.SeverityWarning, About: "connection", Text: w.Text, Fix: w.Fix})
	}
	return result
}

// concurrentTests limits the connections that ExamineConnections tests at the same time.
const concurrentTests = 16

// ExamineConnections tests the connections to databases in all namespaces until ctx ends, and returns the warnings.
func (l *Local) ExamineConnections(ctx context.Context) []wire.Finding {
	all := l.server.Machine().DocumentsOfKind(command.KindConnection)
	found := make([][]wire.Finding, len(all))
	running := make(chan struct{}, concurrentTests)
	var work sync.WaitGroup
	for i, d := range all {
		if to, err := l.secrets.Target(d.Namespace, d.Name); err != nil || wire.ConnectionTypeOf(to.Type).DatabaseSystem == "" {
			continue // the examination of the keys reports secrets that cannot be decrypted
		}
		running <- struct{}{}
		work.Go(func() {
			defer func() { <-running }()
			result := l.TestConnection(ctx, d.Namespace, d.Name)
			found[i] = result.Warnings
			if !result.OK {
				found[i] = []wire.Finding{{Severity: wire.SeverityWarning, About: "connection", Text: "Its test has failed, or has taken too long.",
					Fix: fmt.Sprintf("Run windrow connection test %s --namespace %s.", d.Name, d.Namespace)}}
			}
			for j, f := range found[i] {
				found[i][j].Text = fmt.Sprintf("Connection %s in namespace %s: %s", d.Name, d.Namespace, f.Text)
			}
		})
	}
	work.Wait()
	return slices.Concat(found...)
}

func (l *Local) testConnection(ctx context.Context, namespace, name string) (connect.Status, error) {
	target, err := l.secrets.Target(namespace, name)
	if err != nil {
		return connect.Status{}, err
	}
	tester, ok := l.connect.Protocols[target.Type].(connect.Tester)
	if !ok {
		return connect.Status{}, fmt.Errorf("connections of type %s cannot be tested: tasks can use %s", target.Type, wire.ConnectionTypeNames())
	}
	status, err := tester.Test(ctx, l.cluster.targetOf(target))
	if err != nil {
		// Some systems repeat what they have received.
		hidden := redact.New(append([]string{target.Password, target.Token}, target.Hide...)...)
		err = errors.New(string(hidden.Bytes([]byte(connect.Describe(err)))))
	}
	return status, err
}
