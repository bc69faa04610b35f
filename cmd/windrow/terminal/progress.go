package terminal

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// progressReport contains the fields of a progress report that can be
// displayed.
type progressReport struct {
	Done    *float64 `json:"done"`
	Current *float64 `json:"current"`
	Total   float64  `json:"total"`
	Note    string   `json:"note"`
	Message string   `json:"message"`
	State   string   `json:"state"`
}

const (
	barWidth = 20
	// progressWidth is the maximum width of the progress line.
	progressWidth = 79
)

// ProgressText formats progress on one line. It shows a bar if there is a
// total, or known numbers and texts, otherwise the JSON.
func ProgressText(raw json.RawMessage) string {
	if len(raw) == 0 {
		return ""
	}
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return Short(Clean(text), progressWidth)
	}
	var t progressReport
	if json.Unmarshal(raw, &t) != nil {
		return Short(Clean(string(raw)), progressWidth)
	}
	if t.Done == nil {
		t.Done = t.Current
	}
	var parts []string
	if t.Done != nil && t.Total > 0 {
		share := min(max(*t.Done/t.Total, 0), 1)
		parts = append(parts, bar(share), strconv.Itoa(int(100*share))+" %", number(*t.Done)+"/"+number(t.Total))
	} else if t.Done != nil {
		parts = append(parts, number(*t.Done))
	}
	for _, s := range []string{t.State, t.Note, t.Message} {
		if s != "" {
			parts = append(parts, s)
		}
	}
	if len(parts) == 0 {
		parts = append(parts, string(raw))
	}
	return Short(Clean(strings.Join(parts, "  ")), progressWidth)
}

// bar draws a share between 0 and 1.
func bar(share float64) string {
	full := int(share * barWidth)
	return strings.Repeat("█", full) + strings.Repeat("░", barWidth-full)
}

func number(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

// UploadShown is the minimum size in bytes of an upload that shows its
// progress. uploadStep is the interval between updates.
const (
	UploadShown = 1 << 20
	UploadStep  = 100 * time.Millisecond
)

// upload is a file that is being uploaded. It shows the progress on one line of
// a terminal.
type upload struct {
	io.ReadSeeker
	out        io.Writer
	name       string
	sent, size int64
	last       time.Time
}

// WatchUpload shows the progress of a large upload on a terminal. The returned
// function clears the line.
func WatchUpload(r io.Reader, name string, out io.Writer, terminal bool) (io.Reader, func()) {
	s, ok := r.(io.ReadSeeker)
	if !ok || !terminal {
		return r, func() {}
	}
	begin, err := s.Seek(0, io.SeekCurrent)
	if err != nil {
		return r, func() {} // a pipe has no size
	}
	size, err := s.Seek(0, io.SeekEnd)
	if err != nil {
		return r, func() {}
	}
	if _, err := s.Seek(begin, io.SeekStart); err != nil || size-begin < UploadShown {
		return r, func() {}
	}
	u := &upload{ReadSeeker: s, out: out, name: name, size: size}
	return u, func() { fmt.Fprint(out, "\r\x1b[K") }
}

// Read implements io.Reader.
func (u *upload) Read(p []byte) (int, error) {
	n, err := u.ReadSeeker.Read(p)
	u.sent += int64(n)
	switch now := time.Now(); {
	case u.sent >= u.size && n > 0:
		fmt.Fprintf(u.out, "\r\x1b[K%s: %s sent, validating and compiling…", Clean(u.name), Size(u.size))
	case now.Sub(u.last) >= UploadStep:
		u.last = now
		fmt.Fprintf(u.out, "\r\x1b[K%s: %s of %s", Clean(u.name), Size(u.sent), Size(u.size))
	}
	return n, err
}

// Seek implements io.Seeker. The client calls it when it repeats the request.
func (u *upload) Seek(offset int64, whence int) (int64, error) {
	at, err := u.ReadSeeker.Seek(offset, whence)
	u.sent = at
	return at, err
}

// Transfer shows the progress of a large file on one line of a terminal. It is safe for concurrent use.
type Transfer struct {
	name    string
	size    int64
	written atomic.Int64

	mu   sync.Mutex
	out  io.Writer // nil if nothing is shown
	last time.Time
}

// NewTransfer returns the progress of a file with a size in bytes. Call Clear at the end.
func NewTransfer(name string, size int64, out io.Writer, terminal bool) *Transfer {
	if !terminal || size < UploadShown {
		out = nil
	}
	return &Transfer{name: Short(Clean(name), 30), size: size, out: out}
}

// Set shows the number of bytes that are done.
func (t *Transfer) Set(done int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.out == nil || time.Since(t.last) < UploadStep && done < t.size {
		return
	}
	t.last = time.Now()
	fmt.Fprintf(t.out, "\r\x1b[K%s  %s  %s of %s", t.name, bar(min(float64(done)/float64(t.size), 1)), Size(done), Size(t.size))
}

// Write counts bytes as done.
func (t *Transfer) Write(p []byte) (int, error) {
	t.Set(t.written.Add(int64(len(p))))
	return len(p), nil
}

// Clear removes the line, and ignores further progress.
func (t *Transfer) Clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.out != nil {
		fmt.Fprint(t.out, "\r\x1b[K")
		t.out = nil
	}
}
