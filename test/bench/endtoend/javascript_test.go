//go:build linux

package endtoend

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"time"
)

// javascript measures the rates of tiny JavaScript tasks, and of durable functions that wait for five of them in turn.
func javascript(ctx context.Context, b *bench) error {
	n, err := b.start(ctx, "--prepare-languages=false")
	if err != nil {
		return err
	}
	source, err := os.ReadFile("../peers/apps/jobs.js")
	if err != nil {
		return err
	}
	if err := n.send(http.MethodPut, "/v1/modules/jobs", "text/javascript", source); err != nil {
		return err
	}
	if err := b.drainOn(n, "drain of 20,000 JavaScript tasks", `{"task":"jobs.add","args":[0]}`, 20_000); err != nil {
		return err
	}
	const count = 5 * clients
	begun := time.Now()
	err = each(clients, count, func() error {
		task, err := n.ask(http.MethodPost, "/v1/tasks?wait=1m", "application/json", []byte(`{"task":"jobs.children","args":[0]}`))
		if err == nil && !bytes.Contains(task, []byte(`"result":5`)) {
			return fmt.Errorf("the function has ended with %s", task)
		}
		return err
	})
	b.note("durable functions with five children, 64 at a time", count/time.Since(begun).Seconds(), "/s")
	return err
}
