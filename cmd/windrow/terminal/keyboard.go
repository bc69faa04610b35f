package terminal

import (
	"os"
	"sync"
	"time"

	"golang.org/x/term"
)

// Keyboard reads single keys from the terminal, without Enter.
type Keyboard struct {
	Pressed <-chan byte // closed if the terminal is gone
	Close   func()
}

// InterruptKey is what Ctrl-C sends while the terminal passes on single keys.
const InterruptKey = 3

// OpenKeyboard changes the mode of the terminal until close is called. Systems that
// cannot interrupt a read from a terminal have no keys but Ctrl-C, which is a signal
// there.
func OpenKeyboard() *Keyboard {
	none := &Keyboard{Close: func() {}}
	tty, err := os.OpenFile("/dev/tty", os.O_RDONLY, 0)
	if err != nil {
		return none
	}
	var before *term.State
	raw := func(fd uintptr) { before, err = term.MakeRaw(int(fd)) }
	conn, cerr := tty.SyscallConn()
	if cerr != nil || tty.SetReadDeadline(time.Time{}) != nil || conn.Control(raw) != nil || err != nil {
		_ = tty.Close() // nothing was written
		return none
	}
	pressed := make(chan byte)
	stop := make(chan struct{})
	var reader sync.WaitGroup
	reader.Go(func() {
		defer close(pressed)
		key := make([]byte, 1)
		for {
			if n, err := tty.Read(key); n == 0 || err != nil {
				return
			}
			select {
			case pressed <- key[0]:
			case <-stop:
				return
			}
		}
	})
	return &Keyboard{Pressed: pressed, Close: func() {
		close(stop)
		_ = tty.SetReadDeadline(time.Unix(1, 0)) // ends the read; it worked before
		reader.Wait()
		_ = conn.Control(func(fd uintptr) { _ = term.Restore(int(fd), before) }) // fails only if the terminal is gone
		_ = tty.Close()                                                          // nothing was written
	}}
}
