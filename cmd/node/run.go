package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/node/flags"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/sandbox/self"
)

// release is the version of the program. The build sets it.
var release = "dev"

// Exit codes of windrowd.
const (
	exitOK    = 0
	exitFault = 1
	exitUsage = 2
)

// run runs windrowd and returns its exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	set := flags.New()
	set.SetOutput(stderr)
	set.Usage = func() {
		fmt.Fprintf(stderr, "windrowd runs one Windrow node. With no option at all: a cluster of one on loopback.\n\n%s", set.FlagUsages())
	}
	if err := set.Parse(args); errors.Is(err, pflag.ErrHelp) {
		return exitOK
	} else if err != nil {
		fmt.Fprintf(stderr, "windrowd: %v\nSee windrowd --help.\n", err)
		return exitUsage
	}
	if set.NArg() > 0 {
		fmt.Fprintf(stderr, "windrowd: unknown argument %q; see windrowd --help. The command line client is called windrow.\n", set.Arg(0))
		return exitUsage
	}
	if v, _ := set.GetBool("version"); v {
		fmt.Fprintf(stdout, "windrowd %s\nengine: %s\n", release, self.Engine())
		return exitOK
	}
	cfg, err := flags.Load(set)
	if err != nil {
		fmt.Fprintf(stderr, "windrowd: %v\n", err)
		return exitUsage
	}
	cfg.Release = release
	health, _ := set.GetBool("health")
	switch {
	case set.Changed("recover"):
		name, _ := set.GetString("recover")
		err = recoverServer(&cfg, name, stdout)
	case health:
		err = checkHealth(ctx, cfg)
	default:
		err = serve(ctx, cfg, logger(cfg, stderr))
	}
	if err != nil {
		fmt.Fprintf(stderr, "windrowd: %v\n", err)
		return exitFault
	}
	return exitOK
}

// drainAfterFailure limits the drain of a node that has failed, so that its supervisor can soon restart it.
const drainAfterFailure = 15 * time.Second

func serve(ctx context.Context, cfg node.Config, log *slog.Logger) error {
	ctx, patience := watchSignals(ctx)
	if err := host.Protect(); err != nil {
		log.Warn("other processes of the same user can trace this process", "err", err)
	}
	if cfg.Role != node.RoleWorker {
		go resources.CollectGarbage(context.WithoutCancel(ctx))
	}
	cfg.Precompiled = precompiled
	n, err := node.Start(ctx, cfg, parts(), log)
	if err != nil {
		return err
	}
	if os.Getenv("NOTIFY_SOCKET") != "" {
		go reportReady(ctx, cfg, log)
	}
	if err := n.Wait(ctx); err != nil {
		short, cancel := context.WithTimeout(patience, drainAfterFailure)
		defer cancel()
		return errors.Join(err, n.Shutdown(short))
	}
	log.Info("shutting down after running attempts have finished; send a second signal to stop at once",
		"reason", context.Cause(ctx), "drain_timeout", cfg.DrainTimeout)
	reportStopping(cfg, log)
	return n.Shutdown(patience)
}

func logger(cfg node.Config, w io.Writer) *slog.Logger {
	var level slog.Level
	if err := level.UnmarshalText([]byte(cfg.LogLevel)); err != nil {
		level = slog.LevelInfo
	}
	opt := &slog.HandlerOptions{Level: level}
	if cfg.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(w, opt))
	}
	return slog.New(slog.NewTextHandler(w, opt))
}
