// Command windrowd runs a Windrow node.
package main

import (
	"context"
	"os"
	_ "time/tzdata" // time zones for schedules, if the system has none
)

func main() {
	os.Exit(run(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
}
