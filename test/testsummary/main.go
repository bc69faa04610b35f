// Command testsummary reads the output of go test -json. It prints a line when a package has finished,
// and at the end one summary: what has failed, what was skipped and why, and the numbers.
//
// The reason of a skipped test tells how to enable it, and its first words decide about its kind:
//
//	"run make upgrade"                 it belongs to a long suite with its own command
//	"this system cannot mount a disk"  no installation would help
//	"needs ip: apt-get install …"      a program is missing; so it is for all other reasons
//
// With -strict, missing programs are a failure.
package main

import (
	"flag"
	"fmt"
	"os"
)

func main() {
	strict := flag.Bool("strict", false, "fail if a test was skipped because a program is missing")
	s := newSummary(os.Stdout)
	flag.BoolVar(&s.quick, "quick", false, "say that the integration tests were left out")
	flag.Parse()
	if err := s.read(os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, "testsummary:", err)
		os.Exit(1)
	}
	if !s.report(*strict) {
		os.Exit(1)
	}
}
