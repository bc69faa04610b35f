package terminal

import (
	"bytes"
	"testing"
)

func TestLive_replacesTheText(t *testing.T) {
	var b bytes.Buffer
	l := &Live{Out: &b}
	for _, text := range []string{"one\ntwo\n", "three\n"} {
		if err := l.Draw(text); err != nil {
			t.Fatal(err)
		}
	}
	want := wrapOff + "\rone" + clearLine + "\r\ntwo" + clearLine + "\r\n" + clearRest + wrapOn +
		wrapOff + "\x1b[2A\rthree" + clearLine + "\r\n" + clearRest + wrapOn
	if b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}
