package wire

import "fmt"

// LineError is the error of one call in a batch.
type LineError struct {
	Line int // number of the call, from 1
	Err  error
}

// Error returns the number of the call and its error.
func (e *LineError) Error() string { return fmt.Sprintf("call %d: %v", e.Line, e.Err) }

// Unwrap returns the error without the number.
func (e *LineError) Unwrap() error { return e.Err }

// EachCall decodes a batch and passes its calls to fn in order. The batch is a
// JSON array of calls, or a sequence of calls as in NDJSON. EachCall stops at
// the first error, which is a [LineError]. It reuses the call, and the call's
// raw fields alias b.
func EachCall(b []byte, fn func(*Call) error) error {
	d := decoder{scanner: scanner{b: b, depth: 1}, noCopy: true}
	if err := d.utf8(); err != nil {
		return err
	}
	array := d.peek() == '['
	if array {
		d.i++
	}
	var c Call
	for n := 1; ; n++ {
		more, err := d.nextCall(array, n == 1)
		if err != nil {
			return &LineError{Line: n, Err: err}
		}
		if !more {
			return d.end()
		}
		c = Call{}
		if err := d.value(&c); err != nil {
			return &LineError{Line: n, Err: err}
		}
		if err := fn(&c); err != nil {
			return &LineError{Line: n, Err: err}
		}
	}
}

func (s *scanner) nextCall(array, first bool) (bool, error) {
	if array {
		return s.element(first)
	}
	return s.peek() != 0 || s.i < len(s.b), nil
}
