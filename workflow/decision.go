package workflow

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
