package command

import "github.com/windrow-dev/windrow/queue"

const (
	outcomeOK = 1 << iota
	outcomeBlob
	outcomeLogBlob
	outcomeProgress
	outcomeChildren
	outcomeDefer
	outcomeSkip
	outcomeState
)

// AppendOutcome appends an outcome in the encoding that commands use.
func AppendOutcome(dst []byte, o *queue.Outcome) []byte {
	w := &Writer{b: dst}
	writeOutcome(w, o)
	return w.b
}

// DecodeOutcome decodes the result of AppendOutcome and returns the bytes after
// it.
func DecodeOutcome(b []byte) (queue.Outcome, []byte, error) {
	r := &Reader{b: b}
	var o queue.Outcome
	readOutcome(r, &o)
	return o, r.b, r.Err("outcome")
}

func writeOutcome(w *Writer, o *queue.Outcome) {
	var flags byte
	if o.OK || o.Error == nil {
		flags |= outcomeOK
	}
	if o.Blob != "" {
		flags |= outcomeBlob
	}
	if o.LogBlob != "" {
		flags |= outcomeLogBlob
	}
	if len(o.Progress) > 0 {
		flags |= outcomeProgress
	}
	if len(o.Children) > 0 {
		flags |= outcomeChildren
	}
	if o.Defer != nil {
		flags |= outcomeDefer
	}
	if len(o.Skip) > 0 {
		flags |= outcomeSkip
	}
	if len(o.State) > 0 {
		flags |= outcomeState
	}
	w.Byte(flags)
	w.Bytes(o.Result)
	if flags&outcomeBlob != 0 {
		w.String(o.Blob)
	}
	w.Int(o.Usage.WallNanos)
	w.Int(o.Usage.CPUNanos)
	w.Int(o.Usage.MemoryBytes)
	w.Int(o.Started)
	w.Int(o.Finished)
	w.Bytes(o.Log)
	w.Int(o.LogLen)
	if flags&outcomeLogBlob != 0 {
		w.String(o.LogBlob)
	}
	if flags&outcomeProgress != 0 {
		w.Bytes(o.Progress)
	}
	if flags&outcomeChildren != 0 {
		w.Uint(uint64(len(o.Children)))
		for i := range o.Children {
			w.ID(o.Children[i].ID)
			w.Bytes(o.Children[i].Canvas)
		}
	}
	if o.Defer != nil {
		writeDeferral(w, o.Defer)
	}
	if flags&outcomeSkip != 0 {
		w.Numbers(o.Skip)
	}
	if flags&outcomeState != 0 {
		writeStateChanges(w, o.State)
	}
	if flags&outcomeOK == 0 {
		WriteError(w, o.Error)
	}
}

func readOutcome(r *Reader, o *queue.Outcome) {
	flags := r.Byte()
	o.OK = flags&outcomeOK != 0
	o.Result = r.Bytes()
	if flags&outcomeBlob != 0 {
		o.Blob = r.String()
	}
	o.Usage = queue.Usage{WallNanos: r.Int(), CPUNanos: r.Int(), MemoryBytes: r.Int()}
	o.Started, o.Finished = r.Int(), r.Int()
	o.Log, o.LogLen = r.Bytes(), r.Int()
	if flags&outcomeLogBlob != 0 {
		o.LogBlob = r.String()
	}
	if flags&outcomeProgress != 0 {
		o.Progress = r.Bytes()
	}
	if flags&outcomeChildren != 0 {
		o.Children = make([]queue.ChildRun, r.Count(17))
		for i := range o.Children {
			o.Children[i] = queue.ChildRun{ID: r.ID(), Canvas: r.Bytes()}
		}
	}
	if flags&outcomeDefer != 0 {
		o.Defer = readDeferral(r)
	}
	if flags&outcomeSkip != 0 {
		o.Skip = r.Numbers()
	}
	if flags&outcomeState != 0 {
		o.State = readStateChanges(r)
	}
	if !o.OK {
		o.Error = ReadError(r)
	}
}

// longDeferral takes the place of Replace if the fields of WAIT follow.
const longDeferral = 2

func writeDeferral(w *Writer, d *queue.Deferral) {
	w.Bytes(d.State)
	w.IDs(d.Wait)
	w.Int(d.After)
	if !d.Any && !d.Cancelled && len(d.Signals) == 0 {
		w.Bool(d.Replace)
		return
	}
	w.Byte(longDeferral)
	w.Bool(d.Replace)
	w.Bool(d.Any)
	w.Bool(d.Cancelled)
	w.Strings(d.Signals)
}

func readDeferral(r *Reader) *queue.Deferral {
	d := &queue.Deferral{State: r.Bytes(), Wait: r.IDs(), After: r.Int()}
	form := r.Byte()
	if d.Replace = form != 0; form == longDeferral {
		d.Replace, d.Any, d.Cancelled, d.Signals = r.Bool(), r.Bool(), r.Bool(), r.Strings()
	}
	return d
}

// Encoded values of queue.Error.Retry.
const (
	retryUnsaid = iota
	retryYes
	retryNo

	restarts  = 0x40 // added for queue.Error.Restart
	hasReason = 0x80 // added if a reason follows
)

// WriteError encodes an error. If it has a reason, its message is left out.
func WriteError(w *Writer, e *queue.Error) {
	message, flags := e.Message, byte(retryUnsaid)
	if e.Retry != nil {
		if flags = retryNo; *e.Retry {
			flags = retryYes
		}
	}
	if e.Reason.Code != "" {
		message, flags = "", flags|hasReason
	}
	if e.Restart {
		flags |= restarts
	}
	w.String(e.Type)
	w.String(message)
	w.String(e.Trace)
	w.Int(int64(e.ExitCode))
	w.Int(e.After)
	if w.Byte(flags); flags&hasReason != 0 {
		w.String(e.Reason.Code)
		w.String(e.Reason.Details)
	}
}

// ReadError decodes an error. The message of one with a reason has the words of this program.
func ReadError(r *Reader) *queue.Error {
	e := &queue.Error{Type: r.String(), Message: r.String(), Trace: r.String()}
	e.ExitCode, e.After = int32(r.Int()), r.Int()
	flags := r.Byte()
	e.Restart = flags&restarts != 0
	if said := flags &^ (hasReason | restarts); said != retryUnsaid {
		e.Retry = new(said == retryYes)
	}
	if flags&hasReason != 0 {
		e.Reason = queue.Reason{Code: r.String(), Details: r.String()}
		e.Message = e.Reason.String()
	}
	return e
}

// WriteOptionalError works like WriteError for an error that may be nil.
func WriteOptionalError(w *Writer, e *queue.Error) {
	if w.Bool(e != nil); e != nil {
		WriteError(w, e)
	}
}

// ReadOptionalError decodes the result of WriteOptionalError.
func ReadOptionalError(r *Reader) *queue.Error {
	if !r.Bool() {
		return nil
	}
	return ReadError(r)
}
