package redis

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// rule decides about a command with its name and arguments. It returns the command to send
// instead, or why tasks cannot use it.
type rule func(s *state, args [][]byte) (instead [][]byte, refused string)

// state is what the rules know about a session.
type state struct {
	database string // its number
	// others lists the databases of all connections if the task has several for this server.
	others []string
	// undecided reports that the driver expects database 0, but the session has another.
	undecided bool
	used      bool // the driver has sent more than its login
	changed   bool // the session has a setting that RESET keeps
}

const (
	otherServer   = "it concerns another server"
	otherDatabase = "it concerns other databases"
	administers   = "it administers the server"
	showsOthers   = "it shows the commands of others"
)

// rules has the commands that need a decision, in capitals. All others pass. The rules do not
// see what scripts do: only the server's ACL can limit that, see scriptWarnings.
var rules = map[string]rule{
	"AUTH":   login,
	"HELLO":  hello,
	"SELECT": selectDatabase,
	"RESET":  refuse("open a new connection instead"),

	"COPY":     copyKey,
	"MOVE":     refuse(otherDatabase),
	"SWAPDB":   refuse(otherDatabase),
	"FLUSHALL": refuse(otherDatabase + ". Use FLUSHDB"),

	"MIGRATE":   refuse(otherServer),
	"REPLICAOF": refuse(otherServer),
	"SLAVEOF":   refuse(otherServer),
	"FAILOVER":  refuse(otherServer),
	"SYNC":      refuse(otherServer),
	"PSYNC":     refuse(otherServer),
	"REPLCONF":  refuse(otherServer),

	"SHUTDOWN":   refuse(administers),
	"DEBUG":      refuse(administers),
	"MONITOR":    refuse(showsOthers),
	"SLOWLOG":    refuse(showsOthers),
	"COMMANDLOG": refuse(showsOthers), // Valkey's name for it
	"CLIENT":     client,
	"SCRIPT":     script,
	"CONFIG":     config,
	"ACL":        only("WHOAMI", "CAT", "USERS", "GENPASS", "DRYRUN", "LOG", "HELP"),
	"MODULE":     only("LIST", "HELP"),
	"CLUSTER": only("INFO", "SLOTS", "SHARDS", "NODES", "LINKS", "MYID", "MYSHARDID", "KEYSLOT", "COUNTKEYSINSLOT",
		"GETKEYSINSLOT", "REPLICAS", "SLAVES", "COUNT-FAILURE-REPORTS", "HELP"),
}

// logins has the commands that a driver can send before it logs in.
var logins = map[string]bool{"AUTH": true, "HELLO": true, "SELECT": true, "CLIENT": true, "PING": true, "COMMAND": true, "INFO": true}

func refuse(why string) rule {
	return func(*state, [][]byte) ([][]byte, string) { return nil, why }
}

// only passes these subcommands.
func only(names ...string) rule {
	return func(_ *state, args [][]byte) ([][]byte, string) {
		for _, name := range names {
			if len(args) > 1 && strings.EqualFold(name, string(args[1])) {
				return args, ""
			}
		}
		return nil, administers
	}
}

// wordOf returns a name or a keyword in capitals. Servers ignore a zero byte in it and the
// text after that.
func wordOf(arg []byte) string {
	word, _, _ := bytes.Cut(arg, []byte{0})
	return strings.ToUpper(string(word))
}

// succeed returns a command that does nothing, and whose answer is OK.
func (s *state) succeed() [][]byte { return [][]byte{[]byte("SELECT"), []byte(s.database)} }

// login accepts any user and password, because the host has logged in.
func login(s *state, _ [][]byte) ([][]byte, string) {
	if s.used {
		return nil, "the user of a connection cannot change"
	}
	return s.succeed(), ""
}

// hello removes all users and passwords.
func hello(s *state, args [][]byte) ([][]byte, string) {
	instead := args[:min(len(args), 2):2]
	for i := 2; i < len(args); i++ {
		switch word := wordOf(args[i]); {
		case word == "AUTH" && s.used:
			return login(s, args)
		case word == "AUTH":
			i += 2
		case word == "SETNAME" && i+1 < len(args):
			instead = append(instead, args[i], args[i+1])
			i++
		default:
			return nil, "its options are AUTH and SETNAME"
		}
	}
	return instead, ""
}

func selectDatabase(s *state, args [][]byte) ([][]byte, string) {
	switch {
	case len(args) != 2:
	case slices.Contains(s.others, string(args[1])):
		s.database, s.undecided = string(args[1]), false
	case string(args[1]) != s.database:
		return nil, fmt.Sprintf("this connection is for database %s", s.database)
	}
	return args, ""
}

// ruleFor returns the rule for a command, or nil.
func (s *state) ruleFor(name string) rule {
	if s.undecided && !logins[name] {
		return refuse("the task has several connections for this server: select the database of one")
	}
	return rules[name]
}

func copyKey(s *state, args [][]byte) ([][]byte, string) {
	for i := 3; i+1 < len(args); i++ {
		if wordOf(args[i]) == "DB" && string(args[i+1]) != s.database {
			return nil, otherDatabase
		}
	}
	return args, ""
}

func client(s *state, args [][]byte) ([][]byte, string) {
	if len(args) < 2 {
		return args, ""
	}
	switch wordOf(args[1]) {
	case "KILL", "PAUSE", "UNPAUSE", "UNBLOCK":
		return nil, "it concerns the connections of others"
	case "NO-EVICT", "NO-TOUCH":
		s.changed = true
	}
	return args, ""
}

func script(_ *state, args [][]byte) ([][]byte, string) {
	if len(args) == 3 && wordOf(args[1]) == "DEBUG" && wordOf(args[2]) != "NO" {
		return nil, "the debugger forks or stops the server"
	}
	return args, ""
}

// config lets tasks read settings, except passwords.
func config(_ *state, args [][]byte) ([][]byte, string) {
	if len(args) < 3 || !strings.EqualFold(string(args[1]), "GET") {
		return nil, administers
	}
	for _, name := range args[2:] {
		lower := bytes.ToLower(name)
		if bytes.ContainsAny(lower, `*?[\`) || bytes.Contains(lower, []byte("pass")) || bytes.Contains(lower, []byte("auth")) {
			return nil, "it can show passwords. Name single settings"
		}
	}
	return args, ""
}
