package hostcalls

import (
	"context"
	"errors"
	"fmt"
	"time"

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
	return result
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
	status, err := tester.Test(ctx, targetOf(target))
	if err != nil {
		// Some systems repeat what they have received.
		hidden := redact.New(append([]string{target.Password, target.Token}, target.Hide...)...)
		err = errors.New(string(hidden.Bytes([]byte(connect.Describe(err)))))
	}
	return status, err
}
