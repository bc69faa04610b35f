package wasi

import (
	"errors"
	"io"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// chunkSize limits the bytes of one read, and is what check-write permits.
const chunkSize = 64 << 10

func (h *Host) addIO(all canon.Functions) {
	all.Add("wasi:io/", canon.Functions{
		"error#[method]error.to-debug-string": func(e *ioError) string { return e.cause.Error() },
		"poll#poll":                           h.poll,
		"poll#[method]pollable.ready":         func(p *pollable) bool { return h.isReady(p) },
		"poll#[method]pollable.block":         func(p *pollable) { h.await(p) },
	})
	all.Add("wasi:io/streams#[method]input-stream.", canon.Functions{
		"read":          (*inputStream).read,
		"blocking-read": (*inputStream).blockingRead,
		"skip":          func(s *inputStream, n uint64) (uint64, *streamError) { return count(s.read(n)) },
		"blocking-skip": func(s *inputStream, n uint64) (uint64, *streamError) { return count(s.blockingRead(n)) },
		"subscribe":     func(s *inputStream) *pollable { return &pollable{s.Child(), s.source} },
	})
	all.Add("wasi:io/streams#[method]output-stream.", canon.Functions{
		"check-write":                     (*outputStream).checkWrite,
		"write":                           (*outputStream).write,
		"flush":                           (*outputStream).flush,
		"splice":                          (*outputStream).splice,
		"blocking-flush":                  (*outputStream).blockingFlush,
		"blocking-splice":                 (*outputStream).blockingSplice,
		"blocking-write-and-flush":        (*outputStream).blockingWrite,
		"write-zeroes":                    func(s *outputStream, n uint64) *streamError { return s.write(zeros(n)) },
		"blocking-write-zeroes-and-flush": func(s *outputStream, n uint64) *streamError { return s.blockingWrite(zeros(n)) },
		"subscribe":                       func(s *outputStream) *pollable { return &pollable{s.Child(), s.sink} },
	})
}

func count(b []byte, err *streamError) (uint64, *streamError) { return uint64(len(b)), err }

func zeros(n uint64) []byte {
	if n > chunkSize {
		canon.Trapf("%d bytes are more than check-write permits", n)
	}
	return make([]byte, n)
}

// ioError holds the reason why a stream has failed. Other interfaces extract their error codes from it.
type ioError struct {
	canon.Resource `wit:"wasi:io/error#error"`
	cause          error
}

// errorCode returns the cause of an error if it is an E.
func errorCode[E error](e *ioError) canon.Option[E] {
	code, ok := errors.AsType[E](e.cause)
	return canon.Option[E]{Value: code, IsSome: ok}
}

type streamError struct {
	canon.Variant
	LastOperationFailed *ioError
	Closed              bool
}

func (e *streamError) Error() string { return canon.CaseName(e) }

// stream holds what both directions have in common.
type stream struct {
	host    *Host
	closed  bool   // by its end, or by a failure, which is reported once
	release func() // optional
}

// Drop releases what the stream reads or writes.
func (s *stream) Drop() {
	if s.release != nil {
		s.release()
	}
}

func (s *stream) report(err error) *streamError {
	switch {
	case s.closed, errors.Is(err, io.EOF):
		s.closed = true
		return &streamError{Closed: true}
	case err != nil:
		s.closed = true
		return &streamError{LastOperationFailed: &ioError{cause: err}}
	}
	return nil
}

// source provides the bytes of an inputStream. Read is called only when it is ready, and returns either bytes or an error.
type source interface {
	event
	io.Reader
}

// inputStream is a stream that the guest reads.
type inputStream struct {
	canon.Resource `wit:"wasi:io/streams#input-stream"`
	stream
	source source
}

type readySource struct {
	immediate
	io.Reader
}

// newInputStream returns a stream for a reader that never blocks. release is called when it is dropped, and can be nil.
func (h *Host) newInputStream(r io.Reader, release func()) *inputStream {
	return &inputStream{stream: stream{host: h, release: release}, source: readySource{Reader: r}}
}

func (s *inputStream) read(limit uint64) ([]byte, *streamError) {
	h := s.host
	if s.closed || !h.isReady(s.source) {
		return nil, s.report(nil)
	}
	buffer := h.readBuffer(limit)
	n, err := s.source.Read(buffer)
	return buffer[:n], s.report(err)
}

func (s *inputStream) blockingRead(limit uint64) ([]byte, *streamError) {
	s.host.await(s.source)
	return s.read(limit)
}

// sink takes the bytes of an outputStream. Write never blocks, and takes all of them. The sink is ready when it has passed them
// on, or has failed.
type sink interface {
	event
	io.Writer
	failure() error
}

// outputStream is a stream that the guest writes.
type outputStream struct {
	canon.Resource `wit:"wasi:io/streams#output-stream"`
	stream
	sink sink
}

type readySink struct {
	immediate
	io.Writer
}

func (readySink) failure() error { return nil }

// newOutputStream is like newInputStream for a writer.
func (h *Host) newOutputStream(w io.Writer, release func()) *outputStream {
	return &outputStream{stream: stream{host: h, release: release}, sink: readySink{Writer: w}}
}

func (s *outputStream) checkWrite() (uint64, *streamError) {
	if !s.host.isReady(s.sink) {
		return 0, s.report(nil)
	}
	return chunkSize, s.flush()
}

func (s *outputStream) write(b []byte) *streamError {
	if err := s.flush(); err != nil || len(b) == 0 {
		return err
	}
	_, err := s.sink.Write(b)
	return s.report(err)
}

// flush has nothing to start, because a sink holds no bytes back on purpose.
func (s *outputStream) flush() *streamError { return s.report(s.sink.failure()) }

func (s *outputStream) blockingFlush() *streamError {
	s.host.await(s.sink)
	return s.flush()
}

func (s *outputStream) blockingWrite(b []byte) *streamError {
	if err := s.write(b); err != nil {
		return err
	}
	return s.blockingFlush()
}

func (s *outputStream) splice(from *inputStream, limit uint64) (uint64, *streamError) {
	permit, err := s.checkWrite()
	if err != nil {
		return 0, err
	}
	b, err := from.read(min(limit, permit))
	if err != nil {
		return 0, err
	}
	return uint64(len(b)), s.write(b)
}

func (s *outputStream) blockingSplice(from *inputStream, limit uint64) (uint64, *streamError) {
	s.host.await(s.sink)
	s.host.await(from.source)
	return s.splice(from, limit)
}
