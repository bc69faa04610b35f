package taskfiles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// plainStore uses the content of a blob as its digest. It fails for the content "broken".
type plainStore struct{}

func (plainStore) Open(_ context.Context, digest string) (io.ReadCloser, int64, error) {
	if digest == "broken" {
		return nil, 0, errors.New("disk error")
	}
	return io.NopCloser(strings.NewReader(digest)), int64(len(digest)), nil
}

func (plainStore) Write(_ context.Context, content io.Reader) (string, error) {
	b, err := io.ReadAll(content)
	if string(b) == "broken" {
		err = errors.New("disk error")
	}
	return string(b), err
}

// room is an account with a number of free bytes.
type room struct{ bytes int64 }

func (*room) Compute(_ context.Context, work func()) error {
	work()
	return nil
}

func (r *room) Reserve(_ context.Context, size int64) *queue.Error {
	if r.bytes -= size; r.bytes < 0 {
		return &queue.Error{Type: "no room"}
	}
	return nil
}

const secret = "correct-horse-battery"

// play makes the host calls of a script, which are separated by "|": "NAME:SIZE" offers a file, "read" reads the first
// piece, "restart" does so in a new sandbox, and anything else is written.
func play(t *testing.T, cfg Config, script string) queue.Outcome {
	t.Helper()
	secrets, _ := (*redact.Exact)(nil).With(secret)
	cfg.Store, cfg.MaxBytes, cfg.Secrets = plainStore{}, 100, func() *redact.Exact { return secrets }
	cfg.Account = &room{150}
	x := New(cfg)
	defer x.Close()
	for step := range strings.SplitSeq(script, "|") {
		switch name, size, isOffer := strings.Cut(step, ":"); {
		case step == "restart":
			x.Restart()
			fallthrough
		case step == "read":
			x.Handle(t.Context(), abi.OpShared, []byte("0"))
		case isOffer && size == "folder":
			x.Handle(t.Context(), abi.OpOffer, fmt.Appendf(nil, `{"path":"/tmp/%s","folder":true}`, name))
		case isOffer:
			x.Handle(t.Context(), abi.OpOffer, fmt.Appendf(nil, `{"path":"/tmp/%s","size":%s}`, name, size))
		default:
			x.Handle(t.Context(), abi.OpShare, []byte(step))
		}
	}
	o := queue.Outcome{OK: true}
	x.Finish(t.Context(), &o)
	return o
}

func TestExchange_keepsOnlyCompleteOutputs(t *testing.T) {
	for _, c := range []struct{ outputs, script, want string }{
		{"b a", "b:3|x|yz|other:9|a:0", "[{a  0} {b xyz 3}]"},
		{"*.c", "a.c:1|x|sub/b.c:1|a.cc:1", "[{a.c x 1}]"},
		{"[id]", "i:1|[id]/a:1|x", "[{[id]/a x 1}]"},
		{"a", "a:2|x|restart|a:1|y", "[{a y 1}]"},
		{"a", "restart|a:1|x|read|a:1|y", "reads its files again"},
		{"a", "a:80|restart|a:80", "no room"},
		{"*.c", strings.Repeat("b/", 200) + "b:0", "[] <nil>"},
		{"*.c", strings.Repeat("b/", 3000) + "b:0", "is longer than"},
		{"a", "a:folder", "has not written /tmp/a"},
		{"a", strings.Repeat("a/", 200) + "a:folder", "cycle"},
		{"a", "ab:1", "has not written /tmp/a"},
		{"*", "a:2|x", "in the middle"},
		{"*", "a:2|x|b:0", "must be complete"},
		{"*", "a:1|xy", "more bytes"},
		{"*", "a:0|a:0", "twice"},
		{"*", "../a:0", "not a valid file name"},
		{"*", "a:1|x|b:9223372036854775807", "--max-files"},
		{"*", "a:21|correct-ho|r|se-battery", "value of a secret"},
		{"*", secret + ":0", "value of a secret"},
		{"*", "a:6|broken", "worker_lost"},
	} {
		o := play(t, Config{Outputs: strings.Fields(c.outputs)}, c.script)
		if got := fmt.Sprintf("%v %+v", o.Artifacts.Files, o.Error); !strings.Contains(got, c.want) || !o.OK && o.Artifacts.Files != nil {
			t.Errorf("%s: got %s, want %s", c.script, got, c.want)
		}
	}
}

func TestExchange_unreadableFileIsALoss(t *testing.T) {
	if o := play(t, Config{Inputs: []queue.File{{Name: "a", Digest: "broken"}}}, "restart"); o.OK || !o.Error.IsLoss() {
		t.Errorf("got %+v", o)
	}
}

func TestSource_hasTheSameBytesForAllPieceSizes(t *testing.T) {
	const want = `{"path":"/tmp/run","size":1}` + "\nr" + "layer" + `{"path":"/tmp/empty","input":true}` + "\n"
	shared := &queue.SharedFiles{Inputs: []queue.File{{Name: "run", Digest: "r"}}, Layers: []string{"layer"}}
	s := newSource(&Config{Store: plainStore{}, Account: &room{}, Shared: shared, Inputs: []queue.File{{Name: "empty"}}})
	for size := 1; size <= len(want); size++ {
		s.rewind()
		var got []byte
		for piece, _ := s.next(t.Context(), size); len(piece) > 0; piece, _ = s.next(t.Context(), size) {
			got = append(got, piece...)
		}
		if string(got) != want {
			t.Fatalf("pieces of %d bytes: %q", size, got)
		}
	}
}

func FuzzExchange(f *testing.F) {
	f.Add("a:3|x|yz|restart|b/c:0", false)
	f.Add("layer|a:1|x", true)
	f.Fuzz(func(t *testing.T, script string, shares bool) {
		cfg := Config{Outputs: []string{"*"}}
		if shares {
			cfg.Shared = &queue.SharedFiles{}
		}
		for _, file := range play(t, cfg, script).Artifacts.Files {
			if queue.CheckFileName(file.Name) != nil || int64(len(file.Digest)) != file.Size {
				t.Errorf("kept %+v", file)
			}
		}
	})
}

func TestExchange_layerNeedsRoom(t *testing.T) {
	if o := play(t, Config{Shared: &queue.SharedFiles{}}, strings.Repeat("piece|", 31)); o.OK || o.Error.Type != "no room" {
		t.Errorf("got %+v", o.Error)
	}
}

// FuzzOffer_isBounded offers one path to a call with as many outputs as it can have.
func FuzzOffer_isBounded(f *testing.F) {
	for _, size := range []uint32{250, 4000, 190_000} {
		f.Add("out", "«a/»a:0", size)
		f.Add("*«a»b", "«a»:0", size)
		f.Add("«*/»b", "«a/»a:folder", size)
	}
	f.Fuzz(func(t *testing.T, output, offer string, size uint32) {
		if len(output) > queue.MaxFileName || strings.Contains(offer, "|") {
			return
		}
		cfg := Config{Outputs: slices.Repeat([]string{peakmem.Inflate(output, queue.MaxFileName/2)}, queue.MaxFiles)}
		offer = peakmem.Inflate(offer, int(size%frame.MaxHostCall))
		peakmem.CheckWithin(t, 8<<20, 2*time.Second, func() { play(t, cfg, offer) })
	})
}
