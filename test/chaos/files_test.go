package chaos

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"mime/multipart"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// fileTasks submits tasks with files during the faults. Each writes its file twice into an output, and once to stdout.
type fileTasks struct {
	t        testing.TB
	client   *windrow.Client
	accepted map[string]int // the number of its content, by task
}

const outputName = "out"

func newFileTasks(t testing.TB, c *windrow.Client) *fileTasks {
	t.Helper()
	testnode.Push(t, c, guests.Copy)
	return &fileTasks{t: t, client: c, accepted: map[string]int{}}
}

func fileContent(n int) []byte {
	content := make([]byte, []int{20, 5_000, 300_000}[n%3])
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8), byte(n >> 16)}).Read(content) // never fails
	return content
}

func (f *fileTasks) submit(ctx context.Context, n int) (id string, err error) {
	content := fileContent(n)
	digest, err := f.client.Blobs.Put(ctx, bytes.NewReader(content), int64(len(content)), nil)
	if err != nil {
		return "", err
	}
	task, err := f.client.Tasks.Submit(ctx, wire.Call{
		Task: "copy.main", Argv: []string{"in", outputName, "in", outputName, "in", "-"}, Output: "file",
		Files: map[string]string{"in": digest}, Outputs: []string{outputName}, MaxDeliveries: new(1000),
	})
	if err != nil {
		return "", err
	}
	f.accepted[task.ID] = n
	return task.ID, nil
}

// run submits two tasks a second until ctx ends.
func (f *fileTasks) run(ctx context.Context) {
	tick := time.NewTicker(time.Second / 2)
	defer tick.Stop()
	for n := 0; ctx.Err() == nil; n++ {
		_, _ = f.submit(ctx, n) // only accepted tasks count
		<-tick.C
	}
}

// check downloads the file, the output and the stdout of every accepted task.
func (f *fileTasks) check() {
	ctx := f.t.Context()
	if len(f.accepted) == 0 {
		f.t.Error("no task with files was accepted")
	}
	for id, n := range f.accepted {
		task, err := f.client.Tasks.WaitUpTo(ctx, id, 2*time.Minute)
		if err != nil || task.State != wire.StateSuccess {
			f.t.Fatalf("task %s with files: %s, %v", id, windrow.JSON(task), err)
		}
		var all bytes.Buffer
		err = errors.Join(
			f.client.Blobs.Download(ctx, task.InputFiles["in"], &all),
			f.client.Tasks.DownloadFile(ctx, id, outputName, &all),
			f.client.Tasks.DownloadStdout(ctx, id, &all),
		)
		if err != nil || !bytes.Equal(all.Bytes(), bytes.Repeat(fileContent(n), 4)) {
			f.t.Errorf("task %s has lost a file: %d bytes, %v", id, all.Len(), err)
		}
	}
	f.t.Logf("checked %d tasks with files", len(f.accepted))
}

// randomForm returns a form with a random JSON part and a small file, and its content type.
func randomForm(m *maker, schema map[string]any) (body []byte, contentType string) {
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	for name, part := range schema["properties"].(map[string]any) { // there is only one
		_ = form.WriteField(name, string(windrow.JSON(m.value("", part, 0)))) // a buffer accepts everything
	}
	file, _ := form.CreateFormFile("in", "in")
	_, _ = file.Write(blob(m.rand, small))
	_ = form.Close()
	return b.Bytes(), form.FormDataContentType()
}
