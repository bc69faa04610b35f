package workflow

// Rule is a trigger rule: it decides from the final states of the upstream
// nodes whether a node runs. Most rules are Airflow's and have the same names.
type Rule uint8

// Trigger rules.
const (
	AllSuccess Rule = iota
	AllFailed
	AllDone
	AllDoneMinOneSuccess
	AllSkipped
	OneSuccess
	OneFailed
	OneDone
	NoneFailed
	NoneFailedMinOneSuccess
	NoneSkipped
	Always
	// OwnFailed is for link_error callbacks. The callback runs if its upstream
	// node itself has failed, and not if that node never ran.
	OwnFailed
	// SetupSuccess is for teardowns. A teardown runs after all upstream nodes
	// have finished, if at least one of its setups succeeded.
	SetupSuccess
	// The following rules are for callbacks of the whole run. They are
	// evaluated when all other nodes have ended. DeadlineMissed callbacks run
	// as soon as the run is late.
	RunSucceeded
	RunFailed
	DeadlineMissed
)

var ruleNames = [...]string{"all_success", "all_failed", "all_done", "all_done_min_one_success", "all_skipped",
	"one_success", "one_failed", "one_done", "none_failed", "none_failed_min_one_success", "none_skipped", "always", "own_failed",
	"all_done_setup_success", "run_succeeded", "run_failed", "deadline_missed"}

// String returns the name that users write.
func (r Rule) String() string { return ruleNames[min(int(r), len(ruleNames)-1)] }

// ParseRule parses the names of the rules that users may write. An empty name
// means all_success.
func ParseRule(name string) (Rule, bool) {
	for i, n := range ruleNames[:OwnFailed] {
		if n == name {
			return Rule(i), true
		}
	}
	return AllSuccess, name == ""
}

// Counts holds the number of upstream nodes by final state. Revoked nodes count
// as failed.
type Counts struct {
	Total, Success, Skipped, Failed, UpstreamFailed, Removed uint32
}

// Done returns the number of ended upstream nodes.
func (c *Counts) Done() uint32 {
	return c.Success + c.Skipped + c.Failed + c.UpstreamFailed + c.Removed
}

// Verdict is the result of evaluating a rule.
type Verdict uint8

// Verdicts.
const (
	Wait Verdict = iota
	Go
	Skip
	Fail // the node ends as upstream_failed
)

// Evaluate returns the verdict for the current counts. It is called after the
// end of each upstream node. As in Airflow's trigger_rule_dep, conditions that
// end the node take precedence over those that run it.
func (r Rule) Evaluate(c Counts) Verdict {
	if c.Total == 0 || r == Always {
		return Go
	}
	if v := r.ends(c); v != Wait {
		return v
	}
	if r.runs(c) {
		return Go
	}
	return Wait
}

// ends returns the verdict of the conditions that end a node without running
// it.
func (r Rule) ends(c Counts) Verdict {
	all, bad := c.Done() == c.Total, c.Failed+c.UpstreamFailed > 0
	switch r {
	case AllSuccess:
		return first(bad, Fail, c.Skipped > 0, Skip)
	case AllFailed:
		return first(c.Success+c.Skipped > 0, Skip, false, Wait)
	case AllDoneMinOneSuccess:
		return first(c.Skipped > 0, Skip, all && c.Success == 0, Fail)
	case AllSkipped:
		return first(c.Success > 0 || bad, Skip, false, Wait)
	case OneSuccess:
		return first(c.Skipped == c.Total, Skip, all && c.Success == 0, Fail)
	case OneFailed:
		return first(all && !bad, Skip, false, Wait)
	case OneDone:
		return first(all && c.Success+c.Failed == 0, Skip, false, Wait)
	case NoneFailed:
		return first(bad, Fail, false, Wait)
	case NoneFailedMinOneSuccess:
		return first(bad, Fail, c.Skipped == c.Total, Skip)
	case NoneSkipped:
		return first(c.Skipped > 0, Skip, false, Wait)
	case OwnFailed:
		return first(all && c.Failed == 0, Skip, false, Wait)
	default:
		return Wait
	}
}

func first(a bool, then Verdict, b bool, other Verdict) Verdict {
	switch {
	case a:
		return then
	case b:
		return other
	}
	return Wait
}

// runs reports whether the condition to run the node is true.
func (r Rule) runs(c Counts) bool {
	switch r {
	case AllSuccess:
		return c.Success == c.Total-c.Removed
	case AllFailed:
		return c.Failed+c.UpstreamFailed == c.Total
	case AllSkipped:
		return c.Skipped == c.Total
	case OneSuccess:
		return c.Success > 0
	case OneFailed:
		return c.Failed+c.UpstreamFailed > 0
	case OneDone:
		return c.Success+c.Failed > 0
	case NoneFailed, NoneFailedMinOneSuccess:
		return c.Success+c.Skipped == c.Total
	case OwnFailed:
		return c.Failed > 0
	default: // all_done, all_done_min_one_success, none_skipped
		return c.Done() >= c.Total
	}
}

// MaxSubject limits the question in the event of an approval request, in bytes.
const MaxSubject = 500

// MaxStarts limits the runs of workflows that one decision starts.
const MaxStarts = 500

// DecisionPoint selects when the leader decides about a node.
type DecisionPoint uint8

// Decision points, which can be combined: before the node's task runs, and
// after an attempt of it has succeeded.
const (
	DecideBeforeTask DecisionPoint = 1 << iota
	DecideAfterTask
)

// PastDependency is a node's dependency on the previous run.
type PastDependency uint8

// Past dependencies. PastSame requires that the same node succeeded or was
// skipped, like Airflow's depends_on_past. PastDownstream requires the same of
// its direct downstream nodes, like Airflow's wait_for_downstream.
const (
	PastNone PastDependency = iota
	PastSame
	PastDownstream
)

// PastWaits is added to a past dependency if the node waits for as long as the previous run
// has not succeeded, as in Airflow. Otherwise it fails if a node there has failed.
const PastWaits PastDependency = 4

// Waits reports whether the node waits after a failure in the previous run.
func (d PastDependency) Waits() bool { return d&PastWaits != 0 }

// Downstream reports whether the node also depends on its downstream nodes in the previous run.
func (d PastDependency) Downstream() bool { return d&^PastWaits == PastDownstream }
