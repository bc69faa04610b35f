package redis

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// bypass is a command that the host refuses, and that servers accept from scripts.
type bypass struct {
	command []string // it is never executed
	rule    string   // of the ACL, which forbids it
}

// bypasses returns these commands for the connection to a database.
func bypasses(database string) []bypass {
	other := database + "1"
	return []bypass{
		{[]string{"MIGRATE", "host", "1", "", "0", "0", "KEYS"}, "-migrate"},
		{[]string{"FLUSHALL"}, "-flushall"},
		{[]string{"SWAPDB", database, other}, "-swapdb"},
		{[]string{"MOVE", "key", other}, "-move"},
		{[]string{"COPY", "key", "key", "DB", other}, "-copy"},
		{[]string{"SELECT", other}, "-select +select|" + database},
		{[]string{"SLOWLOG", "GET"}, "-slowlog"},
		{[]string{"CLUSTER", "MEET", "host", "1"}, "-@admin"},
	}
}

// mayRun is a script that asks whether the user may run a command. Unlike ACL DRYRUN, it needs no
// rights of an administrator. It needs Redis 7.
const mayRun = "return redis.acl_check_cmd(unpack(ARGV))"

// scriptWarnings returns a warning if scripts can run commands that the host refuses.
func (c *conn) scriptWarnings(ctx context.Context, to *connect.Target) ([]connect.Warning, error) {
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	defer relay.Limit(ctx, c.Conn)()
	in := bufio.NewReaderSize(c, maxLine)
	var failed error
	// denies reports whether the answer to a command is no, or that the user cannot run the command.
	denies := func(args ...string) bool {
		_, err := c.Write(appendCommand(nil, args...))
		answer, readErr := readLine(in)
		failed = cmp.Or(failed, err, readErr)
		denials := []string{"$-1", "-NOPERM", "-ERR unknown command"}
		return slices.ContainsFunc(denials, func(start string) bool { return strings.HasPrefix(string(answer), start) })
	}
	const unknown = "windrow-has-no-such-script"
	// If the user can run scripts, but not with EVAL, any command may be possible.
	evaluates := !denies("EVAL", "return 1", "0")
	if !evaluates && denies("EVAL_RO", "return 1", "0") && denies("EVALSHA", unknown, "0") && denies("FCALL", unknown, "0") {
		return nil, failed
	}
	var names, rules []string
	for _, b := range bypasses(c.database) {
		if !evaluates || !denies(append([]string{"EVAL", mayRun, "0"}, b.command...)...) {
			names, rules = append(names, b.command[0]), append(rules, b.rule)
		}
	}
	if failed != nil || len(names) == 0 {
		return nil, failed
	}
	return []connect.Warning{{
		Text: "Scripts of tasks can reach other servers, databases or clients with " + strings.Join(names, ", ") + ".",
		Fix: fmt.Sprintf("Run ACL SETUSER %s %s. If the tasks need no scripts, -@scripting is enough.",
			cmp.Or(to.Login, "default"), strings.Join(rules, " ")),
	}}, nil
}
