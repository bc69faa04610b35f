package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/windrow-dev/windrow/node"
)

const (
	reportWithin    = 20 * time.Second
	readyCheckEvery = 50 * time.Millisecond
)

// reportReady tells systemd that the service has started. So `systemctl start` returns
// when a single node answers requests. Nodes of a larger cluster do not wait, because the
// others may start later.
func reportReady(ctx context.Context, cfg node.Config, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, reportWithin)
	defer cancel()
	alone := len(cfg.Join) == 0 && cfg.BootstrapExpect <= 1
	for alone && checkHealth(ctx, cfg) != nil && ctx.Err() == nil {
		select {
		case <-time.After(readyCheckEvery):
		case <-ctx.Done():
		}
	}
	if _, err := daemon.SdNotify(false, daemon.SdNotifyReady); err != nil {
		log.Warn("systemd was not told that the node has started", "error", err)
	}
}

// reportStopping asks systemd for the time to drain and close the node, even if that exceeds the unit's TimeoutStopSec.
// Without systemd, it does nothing.
func reportStopping(cfg node.Config, log *slog.Logger) {
	state := fmt.Sprintf("%s\nEXTEND_TIMEOUT_USEC=%d", daemon.SdNotifyStopping, (cfg.DrainTimeout + time.Minute).Microseconds())
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Warn("systemd was not told that the node is stopping", "error", err)
	}
}
