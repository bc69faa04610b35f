package definition

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"math/big"
	"regexp"
	"slices"

	"github.com/windrow-dev/windrow/workflow"
)

// resultUse matches the use of a result in the JSON of a node: the name of the other node, and the selected field if there is one.
var resultUse = regexp.MustCompile(`tasks[\s.?\[\\"']+([\w-]+)[\s.?\[\]\\"']+result(?:\\?["']\])?(?:[.\[][?\\"']*(\w+))?`)

// notRejected is the condition for a node after an approval. Its argument is the answer, which can be any JSON.
const notRejected = "!(type(%[1]s) == map && 'approved' in %[1]s && %[1]s.approved == false)"

// ignoringRejections yields each node that would run after a rejection, with the approval before it. Neither that node nor
// an upstream node reads the decision.
func ignoringRejections(nodes []Node) iter.Seq2[*Node, *Node] {
	return func(yield func(node, approval *Node) bool) {
		approvals := map[string]int{}
		informed := make([]big.Int, len(nodes)) // with the bits of the approvals whose decisions are read
		for i := range nodes {
			n := &nodes[i]
			if n.source != nil && n.source.Approve != nil {
				approvals[n.Name] = i
			}
			if n.source == nil || len(approvals) == 0 {
				continue
			}
			text, _ := json.Marshal(n.source) // it was decoded from JSON
			for _, use := range resultUse.FindAllStringSubmatch(string(text), -1) {
				if bit, ok := approvals[use[1]]; ok && (use[2] == "" || use[2] == "approved" || !nodes[bit].succeedsIfRejected) {
					informed[i].SetBit(&informed[i], bit, 1)
				}
			}
			for _, up := range n.Ups {
				informed[i].Or(&informed[i], &informed[up])
			}
			for _, up := range n.Ups {
				bit, ok := approvals[nodes[up].Name]
				if ok && informed[i].Bit(bit) == 0 && !n.Teardown && !yield(n, &nodes[up]) {
					return
				}
			}
		}
	}
}

// approvalConditions returns a condition for each node that needs the success of approvals, but does not read their decisions.
func approvalConditions(nodes []Node) map[string]string {
	conditions := map[string]string{}
	for n, approval := range ignoringRejections(nodes) {
		if n.Rule == workflow.AllSuccess && approval.succeedsIfRejected {
			conditions[n.Name] = cmp.Or(conditions[n.Name], "true") + " && " + fmt.Sprintf(notRejected, "tasks['"+approval.Name+"'].result")
		}
	}
	return conditions
}

// checkApprovals refuses a node whose trigger rule leaves open whether it is meant to run after a rejection.
func checkApprovals(nodes []Node) error {
	unambiguous := []workflow.Rule{workflow.AllSuccess, workflow.AllDone, workflow.Always, workflow.OneFailed, workflow.AllFailed, workflow.AllSkipped}
	for n, approval := range ignoringRejections(nodes) {
		if !slices.Contains(unambiguous, n.Rule) {
			return wrong("tasks."+n.Name, "would also run after a rejection: add when: tasks['"+approval.Name+"'].result.approved, "+
				"in code step.when(answer.approved). A form needs this field. To decide in the task, pass it the whole answer")
		}
	}
	return nil
}
