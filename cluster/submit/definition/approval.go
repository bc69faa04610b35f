package definition

import (
	"encoding/json"
	"math/big"
	"regexp"
	"slices"

	"github.com/windrow-dev/windrow/workflow"
)

// resultUse matches the use of a result in the JSON of a node: the name of the other node, and the selected field if there is one.
var resultUse = regexp.MustCompile(`tasks[\s.?\[\\"']+([\w-]+)[\s.?\[\]\\"']+result(?:\\?["']\])?(?:[.\[][?\\"']*(\w+))?`)

// CheckApprovals refuses a node that would run after a rejection, because neither it nor an upstream node reads the decision.
func CheckApprovals(nodes []Node) error {
	approvals := map[string]int{}
	informed := make([]big.Int, len(nodes)) // with the bits of the approvals whose decisions are read
	for i := range nodes {
		n := &nodes[i]
		if len(approvals) > 0 && n.source != nil {
			text, err := json.Marshal(n.source)
			if err != nil {
				return err
			}
			for _, use := range resultUse.FindAllStringSubmatch(string(text), -1) {
				if bit, ok := approvals[use[1]]; ok && (use[2] == "" || use[2] == "approved" || !nodes[bit].succeedsIfRejected) {
					informed[i].SetBit(&informed[i], bit, 1)
				}
			}
			for _, up := range n.Ups {
				informed[i].Or(&informed[i], &informed[up])
			}
			isHandler := n.Teardown || slices.Contains([]workflow.Rule{workflow.OneFailed, workflow.AllFailed, workflow.AllSkipped}, n.Rule)
			for _, up := range n.Ups {
				bit, ok := approvals[nodes[up].Name]
				if ok && informed[i].Bit(bit) == 0 && !isHandler && (nodes[up].succeedsIfRejected || n.Rule != workflow.AllSuccess) {
					return wrong("tasks."+n.Name, "would also run after a rejection: add when: tasks['"+nodes[up].Name+"'].result.approved, "+
						"in code step.when(answer.approved). A form needs this field. To decide in the task, pass it the whole answer")
				}
			}
		}
		if n.source != nil && n.source.Approve != nil {
			approvals[n.Name] = i
		}
	}
	return nil
}
