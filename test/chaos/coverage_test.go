package chaos

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
)

// tally counts the outcomes of the requests for one operation.
type tally struct {
	sent        int
	good        int    // successful requests
	largest     int    // successful requests with the largest valid values
	refused     int    // the request was invalid or came at the wrong time
	unavailable int    // no leader, a timeout, or a full disk
	failed      int    // status 500
	noAnswer    int    // the server was down or died during the request
	why         string // reason for the last refusal
}

// coverage records the outcome of each operation.
type coverage struct {
	ops []operation

	mu      sync.Mutex
	tallies map[string]*tally
}

func newCoverage(ops []operation) *coverage {
	c := &coverage{ops: ops, tallies: map[string]*tally{}}
	for _, op := range ops {
		c.tallies[op.id] = &tally{}
	}
	return c
}

// note counts a request. A status of 0 means that there was no response.
func (c *coverage) note(op operation, s size, status int, answer []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tallies[op.id]
	t.sent++
	switch {
	case status == 0:
		t.noAnswer++
	case status == http.StatusInternalServerError:
		t.failed++
	case status > http.StatusInternalServerError:
		t.unavailable++
	case status >= 400:
		t.refused++
		t.why = fmt.Sprintf("%.300s", answer)
	default:
		t.good++
		if s == largest {
			t.largest++
		}
	}
}

// sum adds the tallies of all operations.
func (c *coverage) sum() (all tally) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range c.tallies {
		all.sent += t.sent
		all.good += t.good
		all.largest += t.largest
		all.refused += t.refused
		all.unavailable += t.unavailable
		all.failed += t.failed
		all.noAnswer += t.noAnswer
	}
	return all
}

// sized lists the operations whose bodies can be large.
var sized = []string{"post_canvas", "post_tasks", "post_tasks_batch", "post_workflows_name_runs", "put_blobs_digest", "put_modules_name",
	"put_routes", "put_secrets_name", "put_state_key", "put_variables_name", "put_workflows_name"}

// alwaysRefused lists the operations that cannot succeed. Random restores are damaged, and
// restoreOwnBackup sends a valid one. The cluster has no provider at which people sign in. Random tasks have no records.
var alwaysRefused = []string{"post_restore", "post_signin", "post_signin_device", "get_signin", "get_signin_callback", "post_signin_confirm",
	"get_tasks_id_stack", "get_tasks_id_record", "get_tasks_id_record_digest"}

// gap is an operation that never succeeded, at all or with the largest values.
type gap struct {
	op   operation
	size size
	why  string // reason for the last refusal
}

func (g gap) String() string {
	if g.size == largest {
		return fmt.Sprintf("%s %s never succeeded with the largest values: %s", g.op.method, g.op.path, g.why)
	}
	return fmt.Sprintf("%s %s never succeeded: %s", g.op.method, g.op.path, g.why)
}

// gaps lists the operations that never succeeded. It includes those of sized that
// never succeeded with the largest body.
func (c *coverage) gaps() (list []gap) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, op := range c.ops {
		switch t := c.tallies[op.id]; {
		case slices.Contains(alwaysRefused, op.id) && t.refused > 0:
		case t.good == 0:
			list = append(list, gap{op, small, t.why})
		case t.largest == 0 && slices.Contains(sized, op.id):
			list = append(list, gap{op, largest, t.why})
		}
	}
	return list
}

// table returns a line for each operation.
func (c *coverage) table() string {
	sum := c.sum()
	c.mu.Lock()
	defer c.mu.Unlock()
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "requests\tsuccesses\tof the largest\trefusals\tunavailable\tno answer\t500\t  operation")
	line := func(t *tally, name string) {
		fmt.Fprintf(w, "%d\t%d\t%d\t%d\t%d\t%d\t%d\t  %s\n", t.sent, t.good, t.largest, t.refused, t.unavailable, t.noAnswer, t.failed, name)
	}
	for _, op := range c.ops {
		line(c.tallies[op.id], op.method+" "+op.path)
	}
	line(&sum, "all")
	_ = w.Flush()
	return text.String()
}
