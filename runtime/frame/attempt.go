package frame

import "encoding/binary"

// Maximum lengths of texts in a message, in bytes.
const (
	maxTask   = 512
	maxLayers = 32
)

// Load is the first message of a parent. It tells the child which module to
// load.
type Load struct {
	Reactor bool
	// Script reports that the module is a language runtime. Its attempts start
	// from the images that the parent sends before them.
	Script bool
	// Reusable allows that one instance runs many attempts. Each attempt still
	// gets the initial memory.
	Reusable bool
	// Memory is the linear memory to prepare, in bytes. It is the usual limit
	// of the following attempts. An attempt with a higher limit still gets its
	// memory.
	Memory int64
	// Slack limits the address space that the process can map after loading the
	// module, in addition to the linear memory, in bytes. 0 means no limit.
	Slack int64
	// Probe loads no module. The child reports which protection layers work,
	// and ends.
	Probe bool
}

// Append adds the message to a frame.
func (l *Load) Append(b []byte) []byte {
	var flags byte
	if l.Reactor {
		flags |= 1
	}
	if l.Probe {
		flags |= 2
	}
	if l.Reusable {
		flags |= 4
	}
	if l.Script {
		flags |= 8
	}
	b = append(b, flags)
	b = appendInt(b, l.Memory)
	return appendInt(b, l.Slack)
}

// DecodeLoad decodes a message of Append.
func DecodeLoad(b []byte) (Load, error) {
	d := decoder{b: b}
	flags := d.byte("load flags")
	if flags > 15 {
		d.fail("load flags")
	}
	l := Load{Reactor: flags&1 != 0, Probe: flags&2 != 0, Reusable: flags&4 != 0, Script: flags&8 != 0}
	l.Memory = d.int("load memory")
	l.Slack = d.int("load slack")
	return l, d.end()
}

// Attempt describes one attempt to run.
type Attempt struct {
	// Seq numbers the attempts of one child, from 1 without gaps.
	Seq uint64
	// Task is the name of the task without the module.
	Task string
	// Args contains the guest's arguments, starting with the program name. A
	// NUL byte ends each argument.
	Args   []byte
	ID     [16]byte
	Number int64 // number of the attempt, from 1
	// Input is the stdin of a command. For a reactor, it is the JSON object
	// {args, kwargs, input} for the envelope.
	Input []byte
	// Record is that of the attempt which this one continues, or nil.
	Record []byte
	// Timeout and Soft are in nanoseconds from the start of the attempt. Soft
	// is 0 if there is no soft time limit, which the child only reports to the
	// guest. The parent kills a child that does not end its attempt in time.
	Timeout, Soft int64
	CPU           int64 // limit of the processor time in nanoseconds; 0 for none
	Memory        int64 // limit of the linear memory in bytes
	MaxOutput     int64 // in bytes
	MaxLog        int64 // maximum number of forwarded bytes; further ones are only counted
	Describe      bool  // call windrow_describe instead of a task
	// Load calls windrow_load instead of a task. The output is the Image of the
	// memory after it. Over FDPassed, the child receives the archive for the guest
	// and the file for the image.
	Load      bool
	StreamLog bool // send the log while the attempt runs
	Progress  bool // send progress reports while the attempt runs
	Flush     bool // send the result before the next attempt starts
	Answered  bool // the parent replies to host calls
	Shares    bool // the task's run shares files
	Inspect   bool // only show the function at the end of Record; it can reach nothing outside
	// Files reports that the call has files or outputs.
	Files bool
	// OwnDirectory reports that the guest has a working directory of its own, so that its paths are really absolute.
	OwnDirectory bool
	// Env contains a command's environment variables as NAME=VALUE. A NUL byte ends each one.
	Env []byte
	// ExitCodes has one byte for each exit code with which a command succeeds. Empty stands for 0.
	ExitCodes []byte
}

const (
	flagDescribe = 1 << iota
	flagStreamLog
	flagProgress
	flagFlush
	flagAnswered
	flagLoad
	flagShares
	flagInspect
	flagFiles
	flagOwnDirectory
)

// Size returns an upper limit for the number of bytes that Append adds.
func (a *Attempt) Size() int {
	return len(a.Input) + len(a.Record) + len(a.Task) + len(a.Args) + len(a.Env) + len(a.ExitCodes) + 128
}

// Append adds the attempt to a frame of kind KindAttempts.
func (a *Attempt) Append(b []byte) []byte {
	var flags uint64
	for i, on := range [...]bool{a.Describe, a.StreamLog, a.Progress, a.Flush, a.Answered, a.Load, a.Shares, a.Inspect, a.Files, a.OwnDirectory} {
		if on {
			flags |= 1 << i
		}
	}
	b = binary.AppendUvarint(b, flags)
	b = binary.AppendUvarint(b, a.Seq)
	b = append(b, a.ID[:]...)
	b = appendBytes(b, a.Task)
	b = appendBytes(b, a.Args)
	b = appendBytes(b, a.Env)
	b = appendBytes(b, a.ExitCodes)
	for _, v := range [...]int64{a.Number, a.Timeout, a.Soft, a.CPU, a.Memory, a.MaxOutput, a.MaxLog} {
		b = appendInt(b, v)
	}
	b = appendBytes(b, a.Record)
	return appendBytes(b, a.Input)
}

// DecodeAttempts decodes the attempts of a frame. It reuses the memory of to.
// Inputs and arguments alias the payload.
func DecodeAttempts(b []byte, to []Attempt) ([]Attempt, error) {
	d := decoder{b: b}
	to = to[:0]
	for len(d.b) > 0 {
		if len(to) == MaxAttempts {
			d.fail("too many attempts")
			break
		}
		flags := d.uint("attempt flags")
		a := Attempt{
			Describe: flags&flagDescribe != 0, StreamLog: flags&flagStreamLog != 0,
			Progress: flags&flagProgress != 0, Flush: flags&flagFlush != 0, Answered: flags&flagAnswered != 0,
			Load: flags&flagLoad != 0, Shares: flags&flagShares != 0, Inspect: flags&flagInspect != 0, Files: flags&flagFiles != 0,
			OwnDirectory: flags&flagOwnDirectory != 0,
		}
		a.Seq = d.uint("attempt seq")
		d.fixed("attempt id", a.ID[:])
		a.Task = string(d.bytes("attempt task", maxTask))
		a.Args = d.bytes("attempt arguments", MaxFrame)
		a.Env = d.bytes("attempt environment", MaxFrame)
		a.ExitCodes = d.bytes("attempt exit codes", MaxFrame)
		for _, v := range [...]*int64{&a.Number, &a.Timeout, &a.Soft, &a.CPU, &a.Memory, &a.MaxOutput, &a.MaxLog} {
			*v = d.int("attempt number")
		}
		a.Record = d.bytes("attempt record", MaxRecord)
		a.Input = d.bytes("attempt input", MaxFrame)
		to = append(to, a)
	}
	return to, d.end()
}
