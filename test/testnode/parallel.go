package testnode

import (
	"flag"
	"fmt"
	"runtime"
)

// SetParallel lets a number of tests run for each processor, unless -parallel is set. It is for
// the TestMain of packages whose tests mostly wait.
func SetParallel(perProcessor int) {
	flag.Parse()
	asked := false
	flag.Visit(func(f *flag.Flag) { asked = asked || f.Name == "test.parallel" })
	if asked {
		return
	}
	if err := flag.Set("test.parallel", fmt.Sprint(perProcessor*runtime.GOMAXPROCS(0))); err != nil {
		panic(err)
	}
}
