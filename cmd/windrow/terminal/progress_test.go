package terminal

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"
)

func TestUploadProgress(t *testing.T) {
	large := strings.Repeat("x", 3<<20)
	var shown bytes.Buffer
	r, done := WatchUpload(strings.NewReader(large), "big.wasm", &shown, true)
	for range 2 { // a second attempt
		if _, err := r.(io.Seeker).Seek(0, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		if b, err := io.ReadAll(r); err != nil || string(b) != large {
			t.Errorf("read %d bytes, %v", len(b), err)
		}
	}
	done()
	for _, want := range []string{"big.wasm: ", " of 3.0 MiB", "3.0 MiB sent", "\r\x1b[K"} {
		if !strings.Contains(shown.String(), want) {
			t.Errorf("it does not show %q: %q", want, shown.String())
		}
	}
	for name, r := range map[string]io.Reader{"small": strings.NewReader("x"), "pipe": io.LimitReader(strings.NewReader(large), 1<<21)} {
		if same, _ := WatchUpload(r, name, &shown, true); same != r {
			t.Errorf("%s is watched", name)
		}
	}
	plain := io.Reader(strings.NewReader(large))
	if same, _ := WatchUpload(plain, "no terminal", &shown, false); same != plain {
		t.Error("a program sees progress")
	}
}

func TestProgressText(t *testing.T) {
	for raw, want := range map[string]string{
		``:                                       "",
		`"half way"`:                             "half way",
		`42`:                                     "42",
		`{"done":1,"total":4,"note":"mails"}`:    "█████░░░░░░░░░░░░░░░  25 %  1/4  mails",
		`{"current":9,"total":4,"state":"X"}`:    "████████████████████  100 %  9/4  X",
		`{"done":-1,"total":2}`:                  "░░░░░░░░░░░░░░░░░░░░  0 %  -1/2",
		`{"done":7,"message":"no\u001b[31mred"}`: "7  no[31mred",
		`{"state":"LOADING"}`:                    "LOADING",
		`{"phase":2}`:                            `{"phase":2}`,
		`{"total":"many"}`:                       `{"total":"many"}`,
		`[1,2]`:                                  "[1,2]",
	} {
		if got := ProgressText(json.RawMessage(raw)); got != want {
			t.Errorf("%s: %q, want %q", raw, got, want)
		}
	}
	if got := ProgressText(json.RawMessage(`"` + strings.Repeat("x", 200) + `"`)); len([]rune(got)) != progressWidth {
		t.Errorf("%d columns", len([]rune(got)))
	}
}
