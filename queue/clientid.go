package queue

import "strings"

// ClientID is an id that a client has chosen for a task. Clients can use it instead of the
// task's own id. It is unique in its namespace.
type ClientID struct {
	Text string
	// Call is a hash of the call. A repeated call gets the same task. Another call with the
	// same id is refused.
	Call [16]byte
	// Reuse is set if the id passes to the new task once the earlier one has ended.
	Reuse bool
}

// MaxClientID is the limit for the length of a ClientID.
const MaxClientID = 255

// ValidClientID reports whether clients can choose an id. It must fit into a path of the API.
func ValidClientID(text string) bool {
	if text == "" || len(text) > MaxClientID || text == "." || text == ".." {
		return false
	}
	return !strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c > '~' || c == '/' })
}

// aliasVersion is the UUID version of an alias. Ids of tasks and runs have version 7.
const aliasVersion = 8

// AliasID returns an id for the record that finds a task by its ClientID. sum is a hash of
// the ClientID.
func AliasID(sum [16]byte) ID {
	sum[6], sum[8] = sum[6]&0x0f|aliasVersion<<4, sum[8]&0x3f|0x80
	return sum
}

// IsAlias reports whether an id comes from AliasID.
func (id ID) IsAlias() bool { return id[6]>>4 == aliasVersion && id[8]>>6 == 2 }

// IsTask reports whether an id can be that of a task or run. A UUID that a client chose may not.
func (id ID) IsTask() bool { return id[6]>>4 == 7 }
