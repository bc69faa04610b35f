package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// watchSignals returns contexts that end with the first and the second SIGINT or SIGTERM, or with ctx. A third signal kills the process.
func watchSignals(ctx context.Context) (first, second context.Context) {
	// Certificate hooks often send SIGHUP, and SIGPIPE arrives when nobody reads the log any more. Neither must end
	// the node. Sandboxes would inherit signal.Ignore.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGPIPE)

	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	first, endFirst := context.WithCancelCause(ctx)
	second, endSecond := context.WithCancelCause(ctx)
	go func() {
		defer signal.Stop(signals)
		for _, end := range []context.CancelCauseFunc{endFirst, endSecond} {
			select {
			case s := <-signals:
				end(fmt.Errorf("%s signal received", s))
			case <-ctx.Done():
			}
		}
	}()
	return first, second
}
