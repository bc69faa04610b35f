package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/pflag"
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
	flags := flagSet()
	flags.SetOutput(stderr)
	flags.Usage = func() {
		fmt.Fprintf(stderr, "windrowd runs one Windrow node. With no option at all: a cluster of one on loopback.\n\n%s", flags.FlagUsages())
	}
	if err := flags.Parse(args); errors.Is(err, pflag.ErrHelp) {
		return exitOK
	} else if err != nil {
		fmt.Fprintf(stderr, "windrowd: %v\nSee windrowd --help.\n", err)
		return exitUsage
	}
	if flags.NArg() > 0 {
		fmt.Fprintf(stderr, "windrowd: unknown argument %q; see windrowd --help. The command line client is called windrow.\n", flags.Arg(0))
		return exitUsage
	}
	if v, _ := flags.GetBool("version"); v {
		fmt.Fprintln(stdout, "windrowd", release)
		return exitOK
	}
	cfg, err := load(flags)
	if err != nil {
		fmt.Fprintf(stderr, "windrowd: %v\n", err)
		return exitUsage
	}
	health, _ := flags.GetBool("health")
	switch {
	case flags.Changed("recover"):
		name, _ := flags.GetString("recover")
		err = recoverServer(&cfg, name, stdout, logger(cfg, stderr))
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

func serve(ctx context.Context, cfg Config, log *slog.Logger) error {
	// Without this, Go ends the program silently when nobody reads its output any more.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	n, err := startOrEnd(ctx, cfg, log)
	if err != nil {
		return err
	}
	if os.Getenv("NOTIFY_SOCKET") != "" {
		go reportReady(ctx, cfg, log)
	}
	if err = n.wait(ctx); err == nil {
		log.Info("shutting down: waiting for running attempts", "reason", context.Cause(ctx))
	}
	return errors.Join(err, n.close())
}

// startOrEnd starts the node. It gives up if starting hangs after the node was told to
// stop.
func startOrEnd(ctx context.Context, cfg Config, log *slog.Logger) (*node, error) {
	limit, give := context.WithCancel(context.Background())
	defer give()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeWithin, give) })()
	var n *node
	err := within(limit, func() (err error) { n, err = start(ctx, cfg, log); return err })
	if err != nil {
		return nil, err
	}
	return n, nil
}

func logger(cfg Config, w io.Writer) *slog.Logger {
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
