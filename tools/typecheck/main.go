// Command typecheck checks the types of Go packages and of all that they import, for the system in GOOS and
// GOARCH. It finds what the compiler would refuse in Go code, and needs no compiled packages for that system.
//
//	GOOS=darwin GOARCH=arm64 typecheck ./...
package main

import (
	"fmt"
	"os"

	"golang.org/x/tools/go/packages"
)

func main() {
	loaded, err := packages.Load(&packages.Config{Mode: packages.LoadAllSyntax &^ packages.NeedTypesInfo}, os.Args[1:]...)
	if err != nil {
		fmt.Fprintln(os.Stderr, "typecheck:", err)
	}
	if packages.PrintErrors(loaded) > 0 || err != nil || len(loaded) == 0 {
		os.Exit(1)
	}
}
