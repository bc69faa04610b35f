package sandbox

import (
	"context"
	"errors"
	"iter"

	"github.com/tetratelabs/wazero/api"
)

// maxThreads limits the threads of a guest, including its main thread, which has the number 0.
const maxThreads = 2048

// threads keeps a call stack for each further thread of a language runtime. The guest decides which
// one runs. Each is a coroutine, so all run on the attempt's thread of the system, one at a time.
type threads struct {
	list    map[uint32]*thread
	current uint32
	wanted  uint32 // the thread that is to run next
}

type thread struct {
	resume  func() (struct{}, bool)
	stop    func()
	suspend func(struct{}) bool
	err     error // with which it has ended
}

var (
	errThreadEnded = errors.New("the attempt has ended")
	errNoThread    = errors.New("the guest has named a thread that cannot exist")
)

// hostSwitch implements windrow.switch(thread). It returns when another thread names the caller. A number without
// a thread starts one at the export windrow_thread, which returns the number of the thread to run after it.
func (t *threads) hostSwitch(ctx context.Context, mod api.Module, stack []uint64) {
	t.wanted = uint32(stack[0])
	if t.current != 0 {
		if !t.list[t.current].suspend(struct{}{}) {
			panic(errThreadEnded) // wazero returns it to the caller of the guest
		}
		return
	}
	for t.current = t.wanted; t.current != 0; t.current = t.wanted {
		th := t.find(ctx, mod)
		if _, lives := th.resume(); !lives {
			delete(t.list, t.current)
		}
		if th.err != nil {
			panic(th.err)
		}
	}
}

// find returns the current thread, and creates it if needed.
func (t *threads) find(ctx context.Context, mod api.Module) *thread {
	if th := t.list[t.current]; th != nil {
		return th
	}
	entry := mod.ExportedFunction("windrow_thread")
	if entry == nil || t.current >= maxThreads {
		panic(errNoThread)
	}
	th := &thread{}
	th.resume, th.stop = iter.Pull(func(suspend func(struct{}) bool) {
		var result [1]uint64
		th.suspend = suspend
		th.err = entry.CallWithStack(ctx, result[:])
		t.wanted = uint32(result[0])
	})
	if t.list == nil {
		t.list = map[uint32]*thread{}
	}
	t.list[t.current] = th
	return th
}

// end discards the threads that the guest has left.
func (t *threads) end() {
	for _, th := range t.list { // order: no more code of the guest runs
		th.stop()
	}
	*t = threads{}
}
