package smtp

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// copied returns what the server receives of a text, and what is left for commands.
func copied(text string) (message, rest string, err error) {
	var out strings.Builder
	to, from := bufio.NewWriter(&out), bufio.NewReader(iotest.OneByteReader(strings.NewReader(text)))
	err = copyMessage(to, from)
	_ = to.Flush()
	left, _ := io.ReadAll(from)
	return out.String(), string(left), err
}

func TestCopyMessage_endsOnlyAtTheProperEnd(t *testing.T) {
	for text, want := range map[string]string{
		"":                        "",
		"a\r\n..\r\n..b\r\n":      "a\r\n..\r\n..b\r\n",
		"a\n.\nMAIL FROM:<a>\r\n": "a\r\n..\r\nMAIL FROM:<a>\r\n",
		"a\n.\r\nb\r\n":           "a\r\n..\r\nb\r\n",
		"a\r\n.\nb\r\n":           "a\r\n..\r\nb\r\n",
		"a\r.\rb\r\r\n":           "a\r\n..\r\nb\r\n\r\n",
		"a\n..\n.b\r\n":           "a\r\n..\r\n..b\r\n", // smtplib escapes dots after \n, and others do not
	} {
		if got, rest, err := copied(text + ".\r\nQUIT"); got != want+".\r\n" || rest != "QUIT" || err != nil {
			t.Errorf("%q becomes %q and %q, %v", text, got, rest, err)
		}
	}
}

// FuzzCopyMessage verifies that the guest, the host and any server see the same end.
func FuzzCopyMessage(f *testing.F) {
	f.Add("a\n.\nb\r.\r\n.\r\nc")
	f.Fuzz(func(t *testing.T, text string) {
		peakmem.Check(t, 1<<20+16*int64(len(text)), func() {
			const end = "\r\n.\r\n"
			got, rest, err := copied(text)
			_, want, ends := strings.Cut("\r\n"+text, end)
			if ends != (err == nil) || ends && rest != want {
				t.Fatalf("%q leaves %q, %v", text, rest, err)
			}
			_, after, found := strings.Cut("\r\n"+got, end)
			if found != ends || after != "" || strings.ContainsAny(strings.ReplaceAll(got, "\r\n", ""), "\r\n") {
				t.Fatalf("%q becomes %q", text, got)
			}
		})
	})
}
