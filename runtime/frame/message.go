package frame

import "encoding/binary"

// Maximum lengths of texts in a message, in bytes. A child truncates longer
// ones.
const (
	MaxMessage  = 4 << 10
	MaxTrace    = 16 << 10
	MaxTail     = 4 << 10
	MaxChunk    = 64 << 10
	MaxProgress = 64 << 10
	// MaxRequests limits the deferral and the changes of the state of an attempt, and MaxChildBytes its child runs, as JSON.
	MaxRequests   = 256 << 10
	MaxChildBytes = 64 << 20
	// MaxFrameMessages is the maximum number of messages in a frame.
	MaxFrameMessages = 4096
)

// Ready reports that a child can run attempts.
type Ready struct {
	// Layers lists the protection layers that the child created successfully.
	Layers []string
}

// Append adds the message to a frame.
func (r *Ready) Append(b []byte) []byte {
	b = appendInt(b, int64(len(r.Layers)))
	for _, l := range r.Layers {
		b = appendBytes(b, l)
	}
	return b
}

// DecodeReady decodes a message of Append.
func DecodeReady(b []byte) (Ready, error) {
	d := decoder{b: b}
	n := d.uint("layers")
	if n > maxLayers {
		d.fail("layers")
		n = 0
	}
	var r Ready
	for range n {
		r.Layers = append(r.Layers, string(d.bytes("layer", maxTask)))
	}
	return r, d.end()
}

// AppendFailed adds the reason why a child could not load its module. If only libraries are at fault, it lists their numbers.
func AppendFailed(b []byte, reason string, libraries ...int) []byte {
	b = appendBytes(b, cut(reason, MaxMessage))
	for _, number := range libraries {
		b = appendInt(b, int64(number))
	}
	return b
}

// DecodeFailed returns the reason in a message of AppendFailed.
func DecodeFailed(b []byte) string {
	d := decoder{b: b}
	return string(d.bytes("reason", MaxMessage))
}

// DecodeFailedLibraries returns the libraries in a message of AppendFailed, for a module that has n of them.
func DecodeFailedLibraries(b []byte, n int) (libraries []int, err error) {
	d := decoder{b: b}
	d.bytes("reason", MaxMessage)
	for len(d.b) > 0 && len(libraries) < n {
		number := d.int("library")
		if number >= int64(n) {
			d.fail("library")
		}
		libraries = append(libraries, int(number))
	}
	return libraries, d.end()
}

// Exit is the way in which an attempt ended, as the child saw it.
type Exit byte

// Values of Exit. If the child dies with the attempt, for example at the
// deadline, the parent determines the outcome.
const (
	ExitOK            Exit = iota + 1 // Output is the result, and Code the exit code of a command
	ExitCode                          // Code is the guest's exit code, which does not mean success
	ExitTrap                          // Message and Trace describe the trap
	ExitStack                         // stack overflow
	ExitMemory                        // the guest failed after it was refused more memory
	ExitOutput                        // the output exceeds its limit
	ExitFail                          // the guest called FAIL; Message is the JSON argument
	ExitSoft                          // the guest failed after it was told of the soft time limit
	ExitUnavailable                   // the module lacks something that the attempt needs
	ExitSkipped                       // recalled before it started
	ExitTimeout                       // stopped at its deadline
	ExitCPU                           // stopped at its limit of processor time
	ExitDiverged                      // the guest cannot continue from its record; Message says why
	ExitOutage                        // an exactly_once database was lost or is unreachable; Message says how
	ExitInvalidOutput                 // the result of a component has no JSON form; Message says why
	exitEnd
)

// Result is the outcome of one attempt.
type Result struct {
	Seq      uint64
	Exit     Exit
	Code     int32
	Message  []byte
	Trace    []byte
	Output   []byte
	Requests []byte // Requests as JSON; nil if there are none
	Record   []byte // of a function that waits or has failed; else nil
	Tail     []byte // end of the log
	LogLen   int64  // length of the whole log in bytes
	CPU      int64  // in nanoseconds
	Wall     int64  // in nanoseconds
	Memory   int64  // linear memory at the end, in bytes
	Started  int64  // start time, in nanoseconds since 1970
}

// Chunk is a piece of an attempt's log, or a progress report.
type Chunk struct {
	Seq  uint64
	Data []byte
}

// LogEnd is the end of a log that is too long to be forwarded completely. An
// attempt has at most one, before its result. An earlier LogEnd without Data
// can announce that bytes will be missing.
type LogEnd struct {
	Seq     uint64
	Missing int64 // number of bytes between the last Chunk and Data
	Data    []byte
}

const (
	answerResult   = 1
	answerLog      = 2
	answerProgress = 3
	answerQuestion = 4
	answerLogEnd   = 5
)

// Append adds the result to a frame of kind KindMessages.
func (r *Result) Append(b []byte) []byte {
	b = append(b, answerResult, byte(r.Exit))
	b = binary.AppendUvarint(b, r.Seq)
	b = binary.LittleEndian.AppendUint32(b, uint32(r.Code))
	for _, v := range [...]int64{r.LogLen, r.CPU, r.Wall, r.Memory, r.Started} {
		b = appendInt(b, v)
	}
	b = appendBytes(b, cut(r.Message, MaxMessage))
	b = appendBytes(b, cut(r.Trace, MaxTrace))
	b = appendBytes(b, r.Tail)
	b = appendBytes(b, r.Requests)
	b = appendBytes(b, r.Record)
	return appendBytes(b, r.Output)
}

// Size returns an upper limit for the number of bytes that Append adds.
func (r *Result) Size() int {
	return 128 + len(r.Message) + len(r.Trace) + len(r.Tail) + len(r.Requests) + len(r.Record) + len(r.Output)
}

// AppendLog adds a piece of a log to a frame of kind KindMessages.
func (c *Chunk) AppendLog(b []byte) []byte { return c.append(b, answerLog) }

// AppendProgress adds a progress report to a frame of kind KindMessages.
func (c *Chunk) AppendProgress(b []byte) []byte { return c.append(b, answerProgress) }

// Append adds the end of a log to a frame of kind KindMessages.
func (e *LogEnd) Append(b []byte) []byte {
	b = append(b, answerLogEnd)
	b = binary.AppendUvarint(b, e.Seq)
	b = appendInt(b, e.Missing)
	return appendBytes(b, e.Data)
}

func (c *Chunk) append(b []byte, kind byte) []byte {
	b = append(b, kind)
	b = binary.AppendUvarint(b, c.Seq)
	return appendBytes(b, c.Data)
}

// Message is one message of a child. Exactly one field is set.
type Message struct {
	Result   *Result
	Log      *Chunk
	LogEnd   *LogEnd
	Progress *Chunk
	HostCall *HostCall
}

// DecodeMessages decodes the messages of a frame. Their bytes alias the
// payload.
func DecodeMessages(b []byte) ([]Message, error) {
	d := decoder{b: b}
	var out []Message
	results := make([]Result, 0, min(MaxAttempts, len(b)/32+1))
	for len(d.b) > 0 {
		if len(out) == MaxFrameMessages {
			d.fail("too many answers")
			break
		}
		switch d.byte("answer") {
		case answerResult:
			results = append(results, decodeResult(&d))
			out = append(out, Message{Result: &results[len(results)-1]})
		case answerLog:
			out = append(out, Message{Log: decodeChunk(&d, MaxChunk)})
		case answerLogEnd:
			e := &LogEnd{Seq: d.uint("log end seq"), Missing: d.int("log end missing")}
			e.Data = d.bytes("log end", MaxLogEnd)
			out = append(out, Message{LogEnd: e})
		case answerProgress:
			out = append(out, Message{Progress: decodeChunk(&d, MaxProgress)})
		case answerQuestion:
			out = append(out, Message{HostCall: decodeHostCall(&d)})
		default:
			d.fail("unknown answer")
		}
	}
	return out, d.end()
}

func decodeChunk(d *decoder, max int) *Chunk {
	c := &Chunk{Seq: d.uint("chunk seq")}
	c.Data = d.bytes("chunk", max)
	return c
}

func decodeResult(d *decoder) Result {
	var r Result
	r.Exit = Exit(d.byte("exit"))
	if r.Exit == 0 || r.Exit >= exitEnd {
		d.fail("exit")
	}
	r.Seq = d.uint("result seq")
	var code [4]byte
	d.fixed("code", code[:])
	r.Code = int32(binary.LittleEndian.Uint32(code[:]))
	for _, v := range [...]*int64{&r.LogLen, &r.CPU, &r.Wall, &r.Memory, &r.Started} {
		*v = d.int("result number")
	}
	r.Message = d.bytes("message", MaxMessage)
	r.Trace = d.bytes("trace", MaxTrace)
	r.Tail = d.bytes("log tail", MaxTail)
	r.Requests = d.bytes("asks", MaxRequests+MaxChildBytes)
	r.Record = d.bytes("record", MaxRecord)
	r.Output = d.bytes("output", MaxFrame)
	return r
}

func cut[T ~string | ~[]byte](v T, max int) T {
	return v[:min(len(v), max)]
}
