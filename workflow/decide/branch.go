package decide

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/workflow"
)

// choose skips the nodes that a branch has not chosen. a contains the branch's
// result.
func (q *evaluation) choose(a *Decision) (*Decision, error) {
	b, result := q.Rules.Branch, workflow.Result{JSON: a.Outcome.Result, Blob: a.Outcome.Blob}
	if b.Short {
		none, err := nothing(result)
		switch {
		case err != nil || !none:
			return a, err
		case b.Direct:
			a.Outcome.Skip = q.Graph.SkippedByBranch(q.Node, nil)
		default:
			a.Outcome.Skip = q.Graph.Descendants(q.Node)
		}
		return a, nil
	}
	if text, err := q.Lookup.Read(result); err != nil {
		return nil, err
	} else if listed := (struct{ Skip *[]string }{}); json.Unmarshal(text, &listed) == nil && listed.Skip != nil {
		return q.skip(a, *listed.Skip)
	}
	names, ok := namesOf(result)
	if !ok {
		return nil, fault("branch", "the result is "+clip(a.Outcome.Result)+": it must be the name of a step, a list of names, or null")
	}
	var chosen []uint32
	behind := q.Graph.After(q.Node)
	for _, name := range names {
		n, ok, err := q.find(name, behind)
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, q.unknownChoice(name, behind)
		}
		chosen = append(chosen, n)
	}
	a.Outcome.Skip = q.Graph.SkippedByBranch(q.Node, chosen)
	return a, nil
}

// skip skips exactly the nodes with these names. They can be anywhere downstream of the branch.
func (q *evaluation) skip(a *Decision, names []string) (*Decision, error) {
	left := make(map[string]bool, len(names))
	for _, name := range names {
		left[name] = true
	}
	for _, n := range q.Graph.Descendants(q.Node) {
		name, err := q.Lookup.Name(n)
		if err != nil {
			return nil, err
		}
		if left[name] {
			a.Outcome.Skip = append(a.Outcome.Skip, n)
			delete(left, name)
		}
	}
	if i := slices.IndexFunc(names, func(name string) bool { return left[name] }); i >= 0 {
		return nil, fault("branch", "the result skips "+clip([]byte(names[i]))+", which is a teardown or not downstream")
	}
	return a, nil
}

// namesOf returns the names that a branch has chosen.
func namesOf(r workflow.Result) (names []string, ok bool) {
	if r.Blob != "" {
		return nil, false
	}
	var one *string
	if len(r.JSON) == 0 || json.Unmarshal(r.JSON, &one) == nil {
		if one != nil {
			names = []string{*one}
		}
		return names, true
	}
	return names, json.Unmarshal(r.JSON, &names) == nil && !slices.Contains(names, "")
}

func (q *evaluation) unknownChoice(name string, behind []uint32) error {
	var there []string
	for _, n := range behind {
		if len(there) == 10 {
			there = append(there, "…")
			break
		}
		is, err := q.Lookup.Name(n)
		if err != nil {
			return err
		}
		there = append(there, is)
	}
	return fault("branch", "the result names "+clip([]byte(name))+", which is not directly downstream; choose from "+strings.Join(there, ", "))
}
