package host

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// outcome converts a child's result to the outcome for the queue.
func outcome(a *Attempt, r *frame.Result) queue.Outcome {
	o := resultOrError(a, r)
	if a.Module.Kind != KindCommand {
		return o
	}
	exited := r.Exit == frame.ExitOK || r.Exit == frame.ExitCode || r.Code != 0
	o.Artifacts = queue.Artifacts{Stdout: stdoutForm(a, r, o.Result), ExitCode: r.Code, Aborted: !exited}
	if o.Artifacts.Stdout == queue.StdoutOwn {
		o.Artifacts.StdoutData = r.Output
	}
	return o
}

// stdoutForm returns how the stdout of a command follows from the result that render has made of it, if it does.
func stdoutForm(a *Attempt, r *frame.Result, result []byte) queue.StdoutForm {
	line, hasNewline := bytes.CutSuffix(r.Output, []byte{'\n'})
	isQuoted := len(result) > len(r.Output) // JSON is only trimmed
	switch {
	case r.Exit == frame.ExitOutput:
		return queue.StdoutDropped
	case result == nil, a.UsesFiles, a.SharesFiles: // a problem with the files can still cost the result
		return queue.StdoutOwn
	case a.Output == OutputBase64:
		return queue.StdoutBase64
	case isQuoted && hasNewline:
		return queue.StdoutTextLine
	case isQuoted:
		return queue.StdoutText
	case len(result) == len(r.Output):
		return queue.StdoutJSON
	case len(result) == len(line) && hasNewline:
		return queue.StdoutJSONLine
	}
	return queue.StdoutOwn
}

func resultOrError(a *Attempt, r *frame.Result) queue.Outcome {
	o := queue.Outcome{
		Usage:   queue.Usage{WallNanos: r.Wall, CPUNanos: r.CPU, MemoryBytes: r.Memory},
		Log:     r.Tail,
		LogLen:  max(r.LogLen, int64(len(r.Tail))),
		Started: r.Started,
	}
	o.Finished = r.Started + r.Wall
	if len(r.Output)+len(r.Record) > frame.SoftFrame/2 {
		o.Log = bytes.Clone(o.Log) // a copy, because the slice would keep the whole frame in memory
	}
	if len(r.Requests) > 0 {
		if err := readRequests(r.Requests, len(r.Record) > 0, oldestChild(a, r.Started), &o); err != nil {
			o.Error = &queue.Error{Type: queue.ErrInvalidOutput, Message: fmt.Sprintf("invalid request of the attempt: %.1000s", err)}
			return o
		}
	}
	if r.Exit != frame.ExitOK {
		o.Fail(failure(a, r))
		o.Record = recordOf(r)
		return o
	}
	result, err := render(a.Output, r.Output, a.maxOutput())
	if err != nil {
		o.Defer, o.State = nil, nil
	}
	if errors.Is(err, errLong) {
		o.Error = tooLong(a)
		return o
	}
	if err != nil {
		o.Error = &queue.Error{Type: queue.ErrInvalidOutput, Message: err.Error()}
		return o
	}
	if len(result) < len(r.Output)/2 {
		result = bytes.Clone(result) // a copy, because the rest of the slice is white space
	}
	o.OK = true
	if o.Defer == nil {
		o.Result = result
	} else {
		o.Record = recordOf(r)
	}
	return o
}

func recordOf(r *frame.Result) *queue.OpaqueRecord {
	if len(r.Record) == 0 {
		return nil
	}
	return &queue.OpaqueRecord{Data: r.Record}
}

// failure returns the error for a failed attempt.
func failure(a *Attempt, r *frame.Result) *queue.Error {
	msg := text(r.Message)
	switch r.Exit {
	case frame.ExitCode:
		return &queue.Error{Type: queue.ErrExitCode, ExitCode: r.Code, Message: "the task exited with code " + strconv.Itoa(int(r.Code))}
	case frame.ExitStack:
		return &queue.Error{Type: queue.ErrStackOverflow, Message: "stack overflow in the task"}
	case frame.ExitMemory:
		if msg == "" {
			msg = fmt.Sprintf("the task exceeded its limit of %s for memory and files: raise it with the option memory", size(a.memory()))
		}
		return &queue.Error{Type: queue.ErrOutOfMemory, Message: msg, Trace: text(r.Trace)}
	case frame.ExitOutput:
		return tooLong(a)
	case frame.ExitInvalidOutput:
		return &queue.Error{Type: queue.ErrInvalidOutput, Message: msg}
	case frame.ExitSoft:
		message := "the task stopped after its soft timeout"
		if a.SoftTimeout != 0 { // a replay has none
			message += " of " + a.SoftTimeout.String() + ": raise it with the option soft_timeout"
		}
		return &queue.Error{Type: queue.ErrSoftTimeout, Message: message, Trace: text(r.Trace)}
	case frame.ExitTimeout:
		if msg != "" { // a refusal, which another attempt would meet again
			return &queue.Error{Type: queue.ErrTimeout, Message: "the task did not end after this error: " + msg, Retry: new(false)}
		}
		return &queue.Error{Type: queue.ErrTimeout, Message: tooLate(a)}
	case frame.ExitCPU:
		return &queue.Error{Type: queue.ErrCPUTimeout, Message: tooMuchCPU(a)}
	case frame.ExitUnavailable:
		return &queue.Error{Type: queue.ErrUnavailable, Message: msg}
	case frame.ExitDiverged:
		return &queue.Error{Type: queue.ErrDiverged, Message: "the function cannot continue from its record: " + msg +
			". windrow task retry --from-start starts it at its first line, which repeats its side effects"}
	case frame.ExitOutage:
		return &queue.Error{Type: queue.ErrOutage, Message: "the exactly_once database is unavailable: " + msg}
	case frame.ExitFail:
		return guestFailure(r.Message)
	default:
		return &queue.Error{Type: queue.ErrTrap, Message: msg, Trace: text(r.Trace)}
	}
}

func tooLate(a *Attempt) string {
	return fmt.Sprintf("the attempt exceeded its timeout of %s: raise it with the option timeout. "+
		"To pause for longer, use the SDK's sleep (windrow.sleep in Python), which does not count", a.timeout())
}

func tooMuchCPU(a *Attempt) string {
	return fmt.Sprintf("the attempt exceeded its limit of %s of processor time: raise it with the option cpu_timeout", a.CPUTimeout)
}

func tooLong(a *Attempt) *queue.Error {
	message := fmt.Sprintf("the task's output is larger than %s (as JSON): write it to a file, and keep that with the option outputs", size(a.maxOutput()))
	if a.maxOutput() < DefaultMaxOutput {
		message += ", or raise --max-value"
	}
	return &queue.Error{Type: queue.ErrOutputTooLarge, Message: message}
}

// isTypeName reports whether a guest can use a text as an error type.
func isTypeName(s string) bool {
	first := s != "" && s[0] != '.' && s[0] != '-' && (s[0] < '0' || s[0] > '9')
	return first && isName(s, 64, "_.-")
}

// isName reports whether a text has at most the given length and consists of
// ASCII letters, digits and the other given characters. It uses no regular
// expression, because compiling one would dominate the start of the package in
// every child.
func isName(s string, longest int, others string) bool {
	if len(s) == 0 || len(s) > longest {
		return false
	}
	for i := range len(s) {
		c := s[i]
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', strings.IndexByte(others, c) >= 0:
		default:
			return false
		}
	}
	return true
}

const (
	// guestType is the error type if the guest gave no valid one.
	guestType = "error"
	// childFailedType is the error type if the guest gave one of the host's types. That happens when a task does not
	// catch the error of a child that has timed out, crashed or been revoked.
	childFailedType = "child_failed"
)

// guestFailure decodes the guest's description of a failure. If parts of it are
// invalid, it keeps the rest, because the attempt has failed in any case.
func guestFailure(b []byte) *queue.Error {
	var f struct {
		Type    string          `json:"type"`
		Message string          `json:"message"`
		Trace   string          `json:"trace"`
		Value   json.RawMessage `json:"value"`
		Retry   *bool           `json:"retry"`
		After   json.RawMessage `json:"after"`
		Restart bool            `json:"restart"`
	}
	if err := json.Unmarshal(b, &f); err != nil {
		return &queue.Error{Type: guestType, Message: text(b)}
	}
	if !isTypeName(f.Type) {
		f.Type = guestType
	}
	message := text([]byte(f.Message))
	if slices.Contains(queue.ReservedErrors, f.Type) {
		message = f.Type + ": " + message
		f.Type = childFailedType
	}
	return &queue.Error{
		Type: f.Type, Message: message, Value: text(f.Value), Trace: text([]byte(f.Trace)),
		Retry: f.Retry, After: after(f.After), Restart: f.Restart,
	}
}

// maxAfter limits the retry delay that a guest can request.
const maxAfter = 30 * 24 * time.Hour

// after decodes a duration such as "90s", or a number of seconds, and returns
// nanoseconds. Anything else means no delay.
func after(raw json.RawMessage) int64 {
	var s string
	if json.Unmarshal(raw, &s) == nil {
		d, err := time.ParseDuration(s)
		if err != nil {
			return 0
		}
		return int64(min(max(d, 0), maxAfter))
	}
	var n float64
	if json.Unmarshal(raw, &n) != nil || !(n > 0) {
		return 0
	}
	return int64(min(n, maxAfter.Seconds()) * float64(time.Second))
}

// errLong reports that a result exceeds its limit. Text can do so because
// quoting makes it longer.
var errLong = errors.New("the result is too large")

// render converts the guest's output to the JSON text of a result, with at most
// the given number of bytes.
func render(mode string, out []byte, limit int64) ([]byte, error) {
	if mode == OutputFile {
		return nil, nil
	}
	if mode == OutputBase64 {
		return encode(out, limit)
	}
	if !utf8.Valid(out) {
		return nil, fmt.Errorf("the output is not valid UTF-8: for binary output, call the task with output: \"file\" and download its stdout")
	}
	body := bytes.TrimSpace(out)
	switch mode {
	case OutputText:
	case OutputJSON:
		if len(body) == 0 {
			return nil, nil
		}
		if fault := jsonFault(body); fault != nil {
			return nil, notJSON(body, fault)
		}
		return body, nil
	default:
		if len(body) == 0 {
			break
		}
		fault := jsonFault(body)
		if fault == nil {
			return body, nil
		}
		if meantAsJSON(body, fault) {
			return nil, fmt.Errorf(`%w. If the output is text, set output: "text"`, notJSON(body, fault))
		}
	}
	if len(out) == 0 {
		return nil, nil
	}
	return quote(bytes.TrimSuffix(out, []byte{'\n'}), limit)
}

// encode encodes bytes as a JSON string in base64.
func encode(b []byte, limit int64) ([]byte, error) {
	size := base64.StdEncoding.EncodedLen(len(b)) + 2
	if int64(size) > limit {
		return nil, errLong
	}
	out := base64.StdEncoding.AppendEncode(append(make([]byte, 0, size), '"'), b)
	return append(out, '"'), nil
}

// quotePiece is the number of bytes that are quoted at a time. Quoting a whole
// text would need several copies of it.
const quotePiece = 64 << 10

// quote encodes UTF-8 text as a JSON string, without escaping HTML characters.
func quote(b []byte, limit int64) ([]byte, error) {
	out := make([]byte, 0, min(int64(len(b)+len(b)/32+16), limit))
	out = append(out, '"')
	var piece bytes.Buffer
	enc := json.NewEncoder(&piece)
	enc.SetEscapeHTML(false)
	for len(b) > 0 {
		n := min(len(b), quotePiece)
		for n < len(b) && !utf8.RuneStart(b[n]) {
			n--
		}
		piece.Reset()
		if err := enc.Encode(string(b[:n])); err != nil {
			return nil, err
		}
		b = b[n:]
		said := piece.Bytes()
		said = said[1 : len(said)-2] // without quotes and line break
		if int64(len(out)+len(said)) >= limit {
			return nil, errLong
		}
		out = append(out, said...)
	}
	return append(out, '"'), nil
}

// text converts a guest's bytes to valid UTF-8.
func text(b []byte) string { return string(bytes.ToValidUTF8(b, []byte("\uFFFD"))) }

// size formats a number of bytes for people.
func size(n int64) string {
	if n >= 1<<20 && n%(1<<20) == 0 {
		return strconv.FormatInt(n>>20, 10) + " MiB"
	}
	if n >= 1<<10 && n%(1<<10) == 0 {
		return strconv.FormatInt(n>>10, 10) + " KiB"
	}
	return strconv.FormatInt(n, 10) + " bytes"
}

func or[T int | int64 | time.Duration](v, def T) T {
	if v > 0 {
		return v
	}
	return def
}

func (a *Attempt) timeout() time.Duration { return or(a.Timeout, DefaultTimeout) }
func (a *Attempt) maxOutput() int64       { return min(or(a.MaxOutput, DefaultMaxOutput), DefaultMaxOutput) }
func (a *Attempt) maxLog() int64          { return or(a.MaxLog, DefaultMaxLog) }
func (a *Attempt) memory() int64          { return min(or(a.MemoryLimit, DefaultMemoryLimit), MaxMemoryLimit) }
