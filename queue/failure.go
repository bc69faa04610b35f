package queue

import "strings"

// FailedTask describes a failed task or a dead letter in short.
type FailedTask struct {
	ID             ID
	Namespace      string
	Module, Task   string
	Name           string // see Spec.Name
	Queue          string
	At             int64 // when it failed
	RemovedAt      int64 // when the task is deleted; 0 for tasks of runs, which are deleted with the run
	Type           string
	Message        string // beginning of the message
	Expected       bool   // the call lists the error type as expected
	Consequence    bool   // another failed task has caused it, or a user has marked it as failed
	RetriedAs      ID     // the task that ran this one again, or zero
	RetriedWithRun bool   // the node that started its run was run again
	Dismissed      bool   // a person has decided that it needs no attention
}

// MaxFailureText limits the part of an error message that a FailedTask contains, in bytes.
const MaxFailureText = 400

// Open reports whether nobody has retried or dismissed the task.
func (f *FailedTask) Open() bool { return f.RetriedAs.IsZero() && !f.RetriedWithRun && !f.Dismissed }

// IsRun reports whether it is a workflow run that has exceeded its timeout. Name is that of the workflow then.
func (f *FailedTask) IsRun() bool { return f.Module == "" }

// IsNamed works like Spec.IsNamed.
func (f *FailedTask) IsNamed(name string) bool {
	s := Spec{Module: f.Module, Task: f.Task, FullName: f.Name == f.Task}
	return s.IsNamed(name)
}

// Cause returns an id for the cause of the failure. Failures have the same cause if the task
// and the type of the error are the same, and the messages differ only in numbers, ids and
// the like.
func (f *FailedTask) Cause() string { return CauseOf(f.Name, f.Type, f.Message) }

// IsCause reports whether a text can be the result of CauseOf.
func IsCause(text string) bool {
	return len(text) == 16 && strings.Trim(text, "0123456789abcdef") == ""
}

// comparedText is the part of a message, without its numbers, that determines the cause.
const comparedText = 120

// CauseOf works like FailedTask.Cause. It uses the 64-bit FNV-1a hash.
func CauseOf(task, errorType, message string) string {
	h := uint64(14695981039346656037)
	add := func(c byte) { h = (h ^ uint64(c)) * 1099511628211 }
	for _, text := range [...]string{task, errorType} {
		for i := range len(text) {
			add(text[i])
		}
		add(0)
	}
	rest, _, _ := strings.Cut(strings.TrimSpace(message), "\n")
	for n := 0; rest != "" && n < comparedText; n++ {
		size := wordLength(rest)
		if size == 0 {
			add(rest[0])
			rest = rest[1:]
			continue
		}
		if word := rest[:size]; hasDigit(word) {
			add('#')
		} else {
			for i := range len(word) {
				add(word[i])
			}
			n += size - 1
		}
		rest = rest[size:]
	}
	const digits = "0123456789abcdef"
	var id [16]byte
	for i := range id {
		id[i] = digits[h>>(60-4*i)&15]
	}
	return string(id[:])
}

// wordLength returns the length of the word at the start of a text. A number with its point
// and its unit is one word, and so is a UUID.
func wordLength(s string) int {
	for i := range len(s) {
		switch c := s[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '_', c >= 0x80:
		case (c == '-' || c == '.' || c == ':') && i > 0 && i+1 < len(s) && isLetterOrDigit(s[i+1]):
		default:
			return i
		}
	}
	return len(s)
}

func hasDigit(s string) bool {
	return strings.ContainsAny(s, "0123456789")
}

func isLetterOrDigit(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
}

// FailureFilter selects failures. Zero fields select all.
type FailureFilter struct {
	Namespace    string
	Task         string // see Spec.IsNamed
	Queue        string
	Cause        string
	Type         string
	Text         string // a part of the message, in any case
	Since, Until int64  // bounds of FailedTask.At, [Since, Until)
	Labels       map[string]string
	Before       ID   // only older tasks; zero starts with the newest
	Open         bool // only those that nobody has retried or dismissed
	Runs         bool // also runs, see FailedTask.IsRun
}

// Matches reports whether a failure matches, except for its labels and its retry.
func (f *FailureFilter) Matches(x *FailedTask) bool {
	switch {
	case x.Namespace != f.Namespace,
		!f.Runs && x.IsRun(),
		f.Task != "" && !x.IsNamed(f.Task),
		f.Queue != "" && x.Queue != f.Queue,
		f.Since != 0 && x.At < f.Since,
		f.Until != 0 && x.At >= f.Until,
		f.Type != "" && x.Type != f.Type,
		f.Text != "" && !ContainsFold(x.Message, f.Text) && !ContainsFold(x.Type, f.Text):
		return false
	}
	return f.Cause == "" || x.Cause() == f.Cause
}

// ContainsFold reports whether a text contains a part, whatever the case of its letters.
func ContainsFold(text, part string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(part))
}
