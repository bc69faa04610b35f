package lead

import (
	"context"
	"log/slog"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
)

// sizer reports the sizes of new blobs to the state machine, which counts them towards
// the quotas of their namespaces.
type sizer struct {
	cfg  *Config
	log  *slog.Logger
	wake chan struct{}
}

const (
	// sizePause is the time for which new blobs are collected, to need fewer log
	// entries.
	sizePause = 100 * time.Millisecond
	// sizeRetry is the time between two checks for blobs that this node still has to
	// fetch.
	sizeRetry = 5 * time.Second
)

func newSizer(cfg *Config, log *slog.Logger) *sizer {
	return &sizer{cfg: cfg, log: log, wake: make(chan struct{}, 1)}
}

func (s *sizer) wakeUp() {
	poke(s.wake)
}

func (s *sizer) run(ctx context.Context) {
	if s.cfg.BlobSize == nil {
		return
	}
	for ctx.Err() == nil {
		var again <-chan time.Time
		if !s.sizeAll(ctx) {
			again = time.After(sizeRetry)
		}
		select {
		case <-s.wake:
			sleep(ctx, sizePause)
		case <-again:
		case <-ctx.Done():
		}
	}
}

// sizeAll proposes the missing sizes. It reports false if some are still unknown.
func (s *sizer) sizeAll(ctx context.Context) bool {
	all := true
	known := make([]command.BlobSize, 0, command.MaxBlobSizes)
	for _, b := range s.cfg.Machine.UnsizedBlobs() {
		var err error
		if b.Size, err = s.cfg.BlobSize(b.Digest); err != nil {
			all = false
			continue
		}
		known = append(known, b)
		if len(known) == command.MaxBlobSizes {
			all = s.propose(ctx, known) && all
			known = known[:0]
		}
		if ctx.Err() != nil {
			return false
		}
	}
	return (len(known) == 0 || s.propose(ctx, known)) && all
}

func (s *sizer) propose(ctx context.Context, known []command.BlobSize) bool {
	_, err := s.cfg.Proposer.Propose(ctx, &command.SizeBlobs{Blobs: known})
	if err != nil && ctx.Err() == nil {
		s.log.Warn("failed to record the sizes of blobs, retrying", "error", err)
	}
	return err == nil
}
