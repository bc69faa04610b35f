package queue

import "strings"

// Spec holds the options that calls of the same kind share. The state machine
// stores each distinct Spec once, for any number of tasks. Durations are
// nanoseconds.
type Spec struct {
	Namespace string
	Module    string
	Version   uint32 // 0 in a command means the newest; the machine stores the actual version
	Task      string
	// FullName is set if Task is the whole name of the task, without that of its module.
	// The state machine sets it for the version that runs.
	FullName bool
	Queue    string
	Priority uint8 // 0 to 9; 9 runs first
	AckEarly bool  // run at most once: acknowledge before the attempt starts
	// IgnoreResult stores the state but not the result, like Celery's
	// ignore_result.
	IgnoreResult  bool
	MaxDeliveries uint16
	Timeout       int64 // time limit of an attempt
	SoftTimeout   int64 // 0 for none
	CPUTimeout    int64 // limit of an attempt's processor time; 0 for none
	ResultTTL     int64
	Pool          string
	PoolSlots     uint32
	Rate          Rate
	Memory        int64 // limit of an attempt's linear memory in bytes
	Output        Output
	Retry         Retry
	// Expected lists the error types that are marked as expected.
	Expected []string
	// TotalTimeout limits the whole task, with its waits and retries. It is 0 for no limit.
	TotalTimeout int64
	// VersionNamed is set if the caller has chosen Version. The task and its children then never move to newer code.
	VersionNamed bool
}

// IsNamed reports whether name selects the task: its full name, MODULE.TASK, or MODULE for all
// tasks of a module.
func (s *Spec) IsNamed(name string) bool {
	module, task, _ := strings.Cut(name, ".")
	return module == s.Module && (task == "" || task == s.Task) || s.FullName && name == s.Task
}

// Rate limits starts to N in Per nanoseconds, evenly spaced. It works like
// Celery's rate_limit, but for the whole cluster. N = 0 means no limit.
type Rate struct {
	N   uint32
	Per int64
}

// Output selects how a command's stdout becomes the result.
type Output uint8

// Kinds of output. OutputAuto accepts one JSON text, and returns other UTF-8
// text as a string. OutputJSON requires JSON. OutputText always returns a
// string. OutputBase64 encodes any bytes as a base64 string. With OutputFile,
// the result is null, and stdout can have any bytes.
const (
	OutputAuto Output = iota
	OutputJSON
	OutputText
	OutputBase64
	OutputFile
)

var outputNames = [...]string{"auto", "json", "text", "base64", "file"}

// String returns the name that users write.
func (o Output) String() string { return outputNames[min(int(o), len(outputNames)-1)] }

// ParseOutput parses the result of String. An empty name means OutputAuto.
func ParseOutput(s string) (Output, bool) {
	for i, n := range outputNames {
		if n == s {
			return Output(i), true
		}
	}
	return OutputAuto, s == ""
}

// Builtin is the module of the tasks that every cluster has, such as windrow.sql.
// Nodes of workflows that branch, wait or start runs have this name too, but no module
// and no sandbox; see Spec.IsNode. Users cannot upload a module with this name.
const Builtin = "windrow"

// MainTask is the only task of a command module. Callers can leave it out: the name of the
// module is enough.
const MainTask = "main"

// IsNode reports whether a spec is a node of a workflow that runs without a sandbox. The
// version of all other specs is known when their tasks or runs start.
func (s *Spec) IsNode() bool { return s.Module == Builtin && s.Version == 0 }

// Name returns the name that callers use: MODULE.TASK, or only TASK if that is a full name.
func (s *Spec) Name() string {
	if s.FullName {
		return s.Task
	}
	return s.Module + "." + s.Task
}

// Defaults and limits of a call.
const (
	DefaultQueue         = "default"
	DefaultNamespace     = "default"
	DefaultPriority      = 5
	MaxPriority          = 9
	DefaultTimeout       = int64(300e9)
	DefaultMaxDeliveries = 3
	DefaultResultTTL     = int64(24 * 3600e9)
	DefaultRunTTL        = int64(30 * 24 * 3600e9)  // for the runs of workflows
	DefaultFailureTTL    = int64(365 * 24 * 3600e9) // for failed tasks and runs, instead of the two above
	DefaultDeadTTL       = int64(7 * 24 * 3600e9)   // for the dead letters of a queue
	DefaultMemory        = int64(64 << 20)
	DefaultPythonMemory  = int64(512 << 20)
)

// DefaultSpec returns the options of a call that sets none.
func DefaultSpec(namespace, module, task string) Spec {
	return Spec{
		Namespace: namespace, Module: module, Task: task,
		Queue: DefaultQueue, Priority: DefaultPriority, MaxDeliveries: DefaultMaxDeliveries,
		Timeout: DefaultTimeout, ResultTTL: DefaultResultTTL, PoolSlots: 1,
		Memory: DefaultMemory, Retry: DefaultRetry(),
	}
}
