package loader

import (
	"bytes"
	"fmt"
	"io"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
)

// patience is the time after which a push of source code explains why it takes long, if it cannot show its progress.
const patience = 2 * time.Second

// showProgress shows the steps of a push of source code until done is called. watch is for PushArchive.
func showProgress(a *cli.App) (watch func(sent, size int64), done func()) {
	if !a.ErrScreen.Terminal || a.JSON() {
		slow := time.AfterFunc(patience, func() {
			a.Note("the node is importing the code. This takes longer with large packages, and for the first module in a language")
		})
		return nil, func() { slow.Stop() }
	}
	activity := terminal.StartActivity(a.Err, "uploading")
	return func(sent, size int64) {
		if sent < size {
			activity.Set(fmt.Sprintf("uploading %s of %s", terminal.Size(sent), terminal.Size(size)))
		} else {
			activity.Set("the node is compiling and importing; a first push takes longest")
		}
	}, activity.Stop
}

// watchedBody is the body of a request that reports how much of it has been read.
type watchedBody struct {
	io.ReadSeeker
	size  int64
	watch func(sent, size int64)
}

func watched(body []byte, watch func(sent, size int64)) io.Reader {
	if watch == nil {
		return bytes.NewReader(body)
	}
	return &watchedBody{ReadSeeker: bytes.NewReader(body), size: int64(len(body)), watch: watch}
}

// Read implements io.Reader.
func (b *watchedBody) Read(p []byte) (int, error) {
	n, err := b.ReadSeeker.Read(p)
	sent, _ := b.Seek(0, io.SeekCurrent) // it cannot fail in memory
	b.watch(sent, b.size)
	return n, err
}
