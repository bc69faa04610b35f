package worker

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
)

// longGap outlasts every fixed number of tries.
const longGap = 4 * time.Minute

// startGap takes the leader and the blobs away for longGap. The session stays open.
func (p *play) startGap() {
	var session queue.Fence
	p.set(func() { session, p.session, p.missing = p.session, queue.Fence{}, true })
	p.disconnect()
	time.AfterFunc(longGap, func() { p.set(func() { p.session, p.missing = session, false }) })
}

func TestGap_costsNoLogAndNoRecordOfAFailure(t *testing.T) {
	for _, record := range []*queue.OpaqueRecord{nil, {Data: []byte("record")}} {
		playing(t, func(t *testing.T, p *play) {
			p.begin(outage{time.Now().Add(longGap)}).OnLog(make([]byte, 2*queue.LogTail))
			p.startGap()
			p.end(taskID(1), host.Result{Began: true, Outcome: queue.Outcome{Error: &queue.Error{Type: "ValueError"}, Record: record}})
			pass(longGap + time.Minute)
			if o := p.results()[0].Outcome; o.LogBlob == "" || (o.Record == nil) != (record == nil) {
				t.Errorf("the log is %q, and the record %v", o.LogBlob, o.Record)
			}
		})
	}
}

// depotFiles has empty files whenever its depot has modules.
type depotFiles struct {
	Files
	depot *depot
}

func (f depotFiles) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	_, err := f.depot.Fetch(ctx, digest)
	return nil, 0, err
}

func TestPatientFiles_giveUpOnlyOutsideOfGaps(t *testing.T) {
	playing(t, func(t *testing.T, p *play) {
		files := patientFiles{depotFiles{depot: p.depot}, &p.w.gaps}
		p.startGap()
		if _, _, err := files.Open(t.Context(), "sha256:01"); err != nil {
			t.Errorf("during a gap: %v", err)
		}
		p.set(func() { p.missing = true })
		if _, _, err := files.Open(t.Context(), "sha256:01"); err == nil {
			t.Error("a missing file was opened")
		}
	})
}
