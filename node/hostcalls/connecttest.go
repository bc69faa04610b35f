package hostcalls

import (
	"context"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// connectionTestTime limits the time of a connection test.
const connectionTestTime = 15 * time.Second

// testConnection performs worker.OpTestConnection. The result is small, whatever the external system has sent.
func (h *Handler) testConnection(ctx context.Context, q *worker.HostCall) wire.ConnectionTest {
	ctx, cancel := context.WithTimeout(ctx, connectionTestTime)
	defer cancel()
	g, err := h.fetchGrant(ctx, q, grantRequest{})
	if err != nil {
		return wire.ConnectionTest{Error: err.Error()}
	}
	to := g.Target
	tester, ok := h.connect.Protocols[to.Type].(connect.Tester)
	if !ok {
		return wire.ConnectionTest{Error: fmt.Sprintf("connections of type %s cannot be tested: tasks can use %s", to.Type, wire.ConnectionTypeNames())}
	}
	start := time.Now()
	status, err := tester.Test(ctx, to)
	result := wire.ConnectionTest{OK: err == nil, TookMS: float64(time.Since(start).Microseconds()) / 1000, TLS: status.TLS}

	hidden := redact.New(append([]string{to.Password, to.Token}, to.Hide...)...) // some systems repeat what they have received
	result.ServerVersion = fmt.Sprintf("%.200s", hidden.Bytes([]byte(status.Version)))
	if err != nil {
		result.Error = fmt.Sprintf("%.2000s", hidden.Bytes([]byte(connect.Describe(err))))
	}
	for _, w := range status.Warnings {
		result.Warnings = append(result.Warnings, wire.Finding{Severity: wire.SeverityWarning, About: "connection",
			Text: fmt.Sprintf("%.1000s", w.Text), Fix: fmt.Sprintf("%.1000s", w.Fix)})
	}
	return result
}
