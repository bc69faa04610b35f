// This program is a module whose task waits.
package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

var initial = fmt.Sprint(rand.Int(), time.Now().UnixNano())

var _ = guest.Handle("steps", func(ctx *guest.Context, with string) (kept []string, err error) {
	derived, cancel := context.WithCancel(ctx)
	defer cancel()
	for i := range 7 {
		line := fmt.Sprint(initial, rand.Int(), time.Now())
		switch with {
		case "files":
			err = os.WriteFile(fmt.Sprint("/tmp/", i), []byte(line), 0o600)
			info, _ := os.Stat(fmt.Sprint("/tmp/", i))
			root, _ := os.Stat("/")
			line += fmt.Sprint(info.ModTime(), info.Sys(), root.Sys())
		case "stat":
			info, _ := os.Stat("/tmp")
			line += fmt.Sprint(info.Sys())
		case "timers":
			<-time.After(time.Millisecond)
		case "garbage":
			runtime.KeepAlive(make([]byte, i<<21))
			runtime.GC()
		}
		fmt.Println(line)
		kept = append(kept, line)
		before, _ := derived.Deadline()
		err = errors.Join(err, ctx.Sleep(time.Hour), derived.Err())
		if after, _ := derived.Deadline(); err != nil || ctx.Attempt() != i+2 || after.Sub(before) < 30*time.Second {
			return nil, fmt.Errorf("attempt %d, until %v: %w", ctx.Attempt(), after, err)
		}
	}
	return kept, nil
})

// A module that prints during its initialization has no image.
func init() {
	if os.Args[len(os.Args)-1] == "loud" {
		fmt.Println()
	}
}

func main() { guest.Main() }
