package sandbox

import (
	"context"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// testPage returns a status page without a parent.
func testPage() *frame.StatusPage {
	fd, err := unix.MemfdCreate("page", unix.MFD_CLOEXEC)
	if err != nil {
		panic(err)
	}
	if err := unix.Ftruncate(fd, frame.PageSize); err != nil {
		panic(err)
	}
	p, err := frame.MapStatusPage(fd)
	if err != nil {
		panic(err)
	}
	if err := unix.Close(fd); err != nil {
		panic(err)
	}
	return p
}

func testRunner(page *frame.StatusPage) *runner {
	b, err := os.ReadFile("../host/testdata/tiny.wasm")
	if err != nil {
		panic(err)
	}
	m, err := module.Prepare(b)
	if err != nil {
		panic(err)
	}
	code, _, err := wasm.Normalize(m.Encode())
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	e, err := newEngine(ctx, code, engineOptions{})
	if err != nil {
		panic(err)
	}
	r, err := newRunner(ctx, e, &frame.Load{Memory: 1 << 20}, page, newParentWriter(io.Discard), nil)
	if err != nil {
		panic(err)
	}
	return r
}
