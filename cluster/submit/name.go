package submit

import (
	"strings"

	"github.com/windrow-dev/windrow/queue"
)

// The names are checked without regular expressions, because every call has some.

const nameRule = "use up to 128 of A-Z, a-z, 0-9, _, -, . and :, starting with a letter, a digit or _"

// NameRules describes the valid names of each kind of object.
var NameRules = map[string]string{
	"module":     "use a lower-case letter, followed by up to 62 of a-z, 0-9, _ and -. The name windrow is reserved",
	"namespace":  "use a lower-case letter, followed by up to 62 of a-z, 0-9, _ and -",
	"queue":      nameRule,
	"workflow":   nameRule,
	"schedule":   nameRule,
	"webhook":    nameRule,
	"variable":   nameRule,
	"secret":     nameRule,
	"connection": nameRule,
	"pool":       nameRule,
	"asset":      nameRule,
}

func lower(c byte) bool { return c >= 'a' && c <= 'z' }
func upper(c byte) bool { return c >= 'A' && c <= 'Z' }
func digit(c byte) bool { return c >= '0' && c <= '9' }

// clip shortens a text that an error message quotes.
func clip(s string) string {
	return queue.Clip(s, 80)
}

// IsLowerName reports whether s can be the name of a namespace: [a-z][a-z0-9_-]{0,62}.
func IsLowerName(s string) bool {
	if s == "" || len(s) > 63 || !lower(s[0]) {
		return false
	}
	for i := 1; i < len(s); i++ {
		if c := s[i]; !lower(c) && !digit(c) && c != '_' && c != '-' {
			return false
		}
	}
	return true
}

// IsModule reports whether s can be the name of a module.
func IsModule(s string) bool { return IsLowerName(s) && s != queue.Builtin }

// IsTask reports whether s can be the name of a task in its module: [A-Za-z_][A-Za-z0-9_.-]*.
func IsTask(s string) bool {
	if s == "" || len(s) > 255 || !lower(s[0]) && !upper(s[0]) && s[0] != '_' {
		return false
	}
	for i := 1; i < len(s); i++ {
		if c := s[i]; !lower(c) && !upper(c) && !digit(c) && c != '_' && c != '.' && c != '-' {
			return false
		}
	}
	return true
}

// IsTaskName reports whether s can be the name by which a task is called: MODULE.TASK, a full
// name, or that of a module.
func IsTaskName(s string) bool {
	module, task, _ := strings.Cut(s, ".")
	return IsTask(s) || IsLowerName(module) && IsTask(task)
}

// IsName reports whether s can be the name of any other object, such as a queue.
func IsName(s string) bool {
	if s == "" || len(s) > 128 {
		return false
	}
	if first := s[0]; !lower(first) && !upper(first) && !digit(first) && first != '_' {
		return false
	}
	for i := 1; i < len(s); i++ {
		if c := s[i]; !lower(c) && !upper(c) && !digit(c) && c != '_' && c != '.' && c != '-' && c != ':' {
			return false
		}
	}
	return true
}

// IsDigest reports whether s is "sha256:" and 64 lower-case hexadecimal digits.
func IsDigest(s string) bool {
	digits, ok := strings.CutPrefix(s, "sha256:")
	return ok && len(digits) == 64 && strings.Trim(digits, "0123456789abcdef") == ""
}
