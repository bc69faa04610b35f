package wasi

import (
	"bytes"
	"testing"
)

// wasi-libc keeps its input stream while it writes to the same file. A program would otherwise read back what it has just appended.
func TestInputStream_staysClosedWhenItsFileGrows(t *testing.T) {
	var file bytes.Buffer
	in := NewHost(nil, nil).newInputStream(&file, nil)
	for range 2 {
		if b, err := in.blockingRead(1); err == nil || !err.Closed {
			t.Errorf("got %q, %v", b, err)
		}
		file.WriteString("appended")
	}
}
