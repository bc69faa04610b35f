package taskfiles

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/windrow-dev/windrow/internal/sharedfiles"
	"github.com/windrow-dev/windrow/queue"
)

// source joins blobs to the stream that an attempt reads. Only one of them is open at a time.
type source struct {
	store   Store
	account Account
	parts   []part
	opened  int           // number of parts that have been opened
	blob    io.ReadCloser // the last of these, until its end
}

// part is a layer, or a file that needs the line of its change before it.
type part struct {
	digest string
	file   *sharedfiles.Change
}

func newSource(cfg *Config) *source {
	s := &source{store: cfg.Store, account: cfg.Account}
	addFiles := func(files []queue.File, ofCall bool) {
		for _, f := range files {
			s.parts = append(s.parts, part{f.Digest, &sharedfiles.Change{Path: queue.FileFolder + f.Name, Modified: cfg.Modified, Input: ofCall}})
		}
	}
	if cfg.Shared != nil {
		addFiles(cfg.Shared.Inputs, false)
		for _, digest := range cfg.Shared.Layers {
			s.parts = append(s.parts, part{digest: digest})
		}
	}
	addFiles(cfg.Inputs, true)
	return s
}

// next returns about size bytes, or none at the end. It reads each blob to its end, where the store verifies the digest.
func (s *source) next(ctx context.Context, size int) ([]byte, error) {
	var piece bytes.Buffer
	if s.blob != nil { // it is large, so the piece will probably be full
		piece.Grow(size + bytes.MinRead)
	}
	for piece.Len() < size && (s.blob != nil || s.opened < len(s.parts)) {
		if s.blob == nil {
			if err := s.openNext(ctx, &piece); err != nil {
				return nil, err
			}
			continue
		}
		var err error
		if ended := s.account.Compute(ctx, func() { _, err = io.CopyN(&piece, s.blob, int64(size-piece.Len())) }); ended != nil {
			return nil, ended
		}
		if errors.Is(err, io.EOF) {
			s.closeBlob()
		} else if err != nil {
			return nil, err
		}
	}
	return piece.Bytes(), nil
}

func (s *source) openNext(ctx context.Context, piece *bytes.Buffer) error {
	p := s.parts[s.opened]
	blob, size, err := s.store.Open(ctx, p.digest)
	if err != nil {
		return err
	}
	s.blob = blob
	s.opened++
	if p.file != nil {
		p.file.Size = size
		piece.Write(p.file.Line())
	}
	return nil
}

func (s *source) closeBlob() {
	if s.blob != nil {
		_ = s.blob.Close() // it was only read
		s.blob = nil
	}
}

func (s *source) rewind() {
	s.closeBlob()
	s.opened = 0
}

var (
	errSecret = errors.New("contains the value of a secret, which would be stored in the clear: " +
		"leave it out and let each task read the secret, or change the secret if it is an ordinary word")
	errAborted = errors.New("the file is incomplete")
)

// sink writes pieces to a new blob. It owns a goroutine until commit or abort.
type sink struct {
	cfg  *Config
	size int64
	pipe *io.PipeWriter
	tail []byte // the end of the earlier pieces, in which a secret can begin

	done   chan struct{} // closed once digest and err are set
	digest string
	err    error
}

func newSink(ctx context.Context, cfg *Config) *sink {
	content, pipe := io.Pipe()
	s := &sink{cfg: cfg, pipe: pipe, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		s.digest, s.err = cfg.Store.Write(context.WithoutCancel(ctx), content) // a layer is committed after its attempt
		_ = content.Close()                                                    // after an error, write must not block
	}()
	return s
}

// write adds a piece. commit reports all errors.
func (s *sink) write(ctx context.Context, piece []byte) {
	s.size += int64(len(piece))
	if err := s.cfg.Account.Compute(ctx, func() { s.checkAndWrite(piece) }); err != nil {
		_ = s.pipe.CloseWithError(err)
	}
}

func (s *sink) checkAndWrite(piece []byte) {
	if secrets := s.cfg.Secrets(); secrets != nil {
		s.tail = append(s.tail, piece...)
		if secrets.Contains(s.tail) {
			_ = s.pipe.CloseWithError(errSecret)
		}
		s.tail = append(s.tail[:0], s.tail[max(0, len(s.tail)-secrets.Longest()):]...)
	}
	_, _ = s.pipe.Write(piece)
}

func (s *sink) commit() (digest string, err error) {
	_ = s.pipe.Close() // it keeps an earlier error
	<-s.done
	if errors.Is(s.err, errSecret) {
		return "", errSecret
	}
	return s.digest, s.err
}

// abort drops the blob unless it is committed. s can be nil.
func (s *sink) abort() {
	if s != nil {
		_ = s.pipe.CloseWithError(errAborted)
		<-s.done
	}
}
