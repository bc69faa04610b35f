package e2e

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"math/rand/v2"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestBytes passes binary files to commands, reads them back, and pipes them
// from one command to the next. It uses small files, which are stored in the
// task, and one that is a blob.
func TestBytes(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	testnode.Push(t, n.Client(), guests.Echo)
	for _, size := range []int{0, 1, 1000, 3 << 20} {
		file := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(file) // never fails
		const direct = "/v1/tasks?task=echo.main&output=base64&wait=60s&memory=128MiB"
		a := n.Do("POST", direct, bytes.NewReader(file), "Content-Type: image/png")
		var task wire.Task
		if err := json.Unmarshal(a.Body, &task); err != nil || a.Status != 200 {
			t.Fatalf("%d bytes: %d %.300s", size, a.Status, a.Body)
		}
		var input, result []byte
		if json.Unmarshal(task.Input, &input) != nil || json.Unmarshal(task.Result, &result) != nil || !bytes.Equal(input, file) || !bytes.Equal(result, file) {
			t.Errorf("%d bytes: input %.60s, result %.60s, error %+v", size, task.Input, task.Result, task.Error)
		}
		a = n.Do("GET", "/v1/tasks/"+task.ID, nil, "Accept: application/msgpack")
		if kind := a.Header.Get("Content-Type"); kind != "application/msgpack" || a.Body[0]&0xf0 != 0x80 && a.Body[0] != 0xde ||
			!bytes.Contains(a.Body, []byte(base64.StdEncoding.EncodeToString(file))) {
			t.Errorf("%d bytes in MessagePack: %s %.60q", size, kind, a.Body)
		}
		run, err := n.Client().Runs.SubmitWait(t.Context(), canvas.Chain(
			canvas.Sig(wire.Call{Task: "echo.main", Input: windrow.JSON(file), Stdin: "base64", Output: "base64"}),
			canvas.Sig(wire.Call{Task: "echo.main", Stdin: "base64", Output: "base64"})))
		if err != nil || string(run.Result) != string(windrow.JSON(file)) {
			t.Errorf("%d bytes from one to the next: %v %.60s", size, err, run.Result)
		}
	}
}
