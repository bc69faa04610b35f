// Command windrow is the command line client of a Windrow cluster. It sends
// requests to a server with package sdk. It prints tables for people, or the
// API's JSON with "-o json". To start a node, use windrowd.
package main

//go:generate go test -run ^TestReference$ -update .

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // time zones for schedules if the system has none
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := execute(ctx, newApp(os.Stdin, os.Stdout, os.Stderr), os.Args[1:])
	stop()
	os.Exit(code)
}

// execute runs a command line and returns the exit code.
func execute(ctx context.Context, a *app, args []string) int {
	a.version = version()
	return a.execute(ctx, newRoot(a), args)
}
