package modules

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// comparison collects the effects of an upload.
type comparison struct {
	backend   Backend
	namespace string
	changes   []wire.ModuleChange
}

func (c *comparison) add(change, kind, name string, details ...string) {
	if n := len(details); n > maxDetails {
		details = append(details[:maxDetails-1], fmt.Sprintf("and %d more", n-maxDetails+1))
	}
	c.changes = append(c.changes, wire.ModuleChange{Change: change, Kind: kind, Name: name, Details: details})
}

// Limits of the details of one change: their number, and the bytes of a value in them.
const (
	maxDetails = 8
	maxValue   = 60
)

// changesOf compares a checked upload with the current state.
func (h *Handlers) changesOf(namespace string, m *submit.Module) ([]wire.ModuleChange, error) {
	upload, err := m.Effects()
	if err != nil {
		return nil, err
	}
	var old wire.Module
	if d, ok := h.backend.Document(command.KindModule, namespace, m.Info.Name, 0); ok {
		if old, err = submit.ReadModule(&d); err != nil {
			return nil, err
		}
	}
	c := &comparison{backend: h.backend, namespace: namespace}
	removed := c.compareTasks(&old, &m.Info)
	own := map[[2]string]bool{}
	for _, put := range slices.Concat(upload.Workflows, upload.Schedules) {
		own[[2]string{put.Kind, put.Name}] = true
		c.compareDocument(&put)
	}
	for _, d := range upload.Delete {
		own[[2]string{d.Kind, d.Name}] = true
		c.add(wire.ChangeRemoved, d.Kind, d.Name)
	}
	c.findMissing(&m.Info)
	c.findBroken(removed, own)
	return c.changes, nil
}

// compareTasks returns the names of the removed tasks.
func (c *comparison) compareTasks(old, now *wire.Module) (removed []string) {
	before := map[string]*wire.ModuleTask{}
	for i := range old.Tasks {
		before[old.Tasks[i].CallName(now.Name)] = &old.Tasks[i]
	}
	for i := range now.Tasks {
		t := &now.Tasks[i]
		name := t.CallName(now.Name)
		was := before[name]
		delete(before, name)
		if was == nil {
			c.add(wire.ChangeAdded, "task", name)
			continue
		}
		details := differences("signature", declared(was.Params), declared(t.Params))
		for i := range details {
			details[i] = strings.Replace(details[i], "signature.properties.", "parameter ", 1)
		}
		details = append(details, differences("options", declared(was.Defaults), declared(t.Defaults))...)
		if !slices.Equal(was.Capabilities, t.Capabilities) {
			details = append(details, fmt.Sprintf("access: %v → %v", was.Capabilities, t.Capabilities))
		}
		if len(details) > 0 {
			c.add(wire.ChangeChanged, "task", name, details...)
		}
	}
	removed = slices.Sorted(maps.Keys(before))
	for _, name := range removed {
		c.add(wire.ChangeRemoved, "task", name)
	}
	return removed
}

// declared returns an object of a manifest as it is stored, or an empty one.
func declared(object json.RawMessage) json.RawMessage {
	text, err := json.Marshal(object)
	if err != nil || len(object) == 0 {
		return json.RawMessage("{}")
	}
	return text
}

// compareDocument compares a workflow or a schedule with the stored one.
func (c *comparison) compareDocument(put *command.PutDocument) {
	switch d, exists := c.backend.Document(put.Kind, c.namespace, put.Name, 0); {
	case !exists:
		c.add(wire.ChangeAdded, put.Kind, put.Name)
	case d.Digest != put.Digest:
		details := differences("", definitionIn(put.Kind, d.Body), definitionIn(put.Kind, put.Body))
		if len(details) == 0 {
			details = []string{"only through the tasks that it calls"}
		}
		c.add(wire.ChangeChanged, put.Kind, put.Name, details...)
	}
}

// definitionIn returns the definition in the document of a workflow or a schedule, or nil if it is damaged.
func definitionIn(kind string, body []byte) json.RawMessage {
	if kind == command.KindSchedule {
		return body
	}
	doc, _ := submit.ReadWorkflow(&command.Document{Body: body})
	text, _ := doc.Definition()
	return text
}

// settingKinds maps the capabilities that name a setting to its kind.
var settingKinds = map[string]string{"connection": command.KindConnection, "http": command.KindConnection, "secret": command.KindSecret}

// findMissing adds the connections and secrets that tasks name, but that do not exist.
func (c *comparison) findMissing(m *wire.Module) {
	users := map[string][]string{} // by kind and name
	// Celery and Django projects name hosts, which connections of any name can have.
	namesHosts := slices.ContainsFunc(m.Tasks, func(t wire.ModuleTask) bool { return t.FullName })
	for i := range m.Tasks {
		for _, capability := range m.Tasks[i].Capabilities {
			prefix, name, _ := strings.Cut(capability, ":")
			kind := settingKinds[prefix]
			if namesHosts && kind == command.KindConnection {
				continue
			}
			if _, exists := c.backend.Document(kind, c.namespace, name, 0); kind != "" && name != "*" && !exists {
				users[kind+" "+name] = append(users[kind+" "+name], "named by "+m.Tasks[i].CallName(m.Name))
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(users)) {
		kind, name, _ := strings.Cut(key, " ")
		c.add(wire.ChangeMissing, kind, name, users[key]...)
	}
}

// taskMember matches the task of a call in a definition.
var taskMember = regexp.MustCompile(`"task"\s*:\s*"([^"]+)"`)

// findBroken adds the workflows and schedules that call removed tasks, except the module's own.
func (c *comparison) findBroken(removed []string, own map[[2]string]bool) {
	if len(removed) == 0 {
		return
	}
	for _, kind := range []string{command.KindWorkflow, command.KindSchedule} {
		for _, d := range c.backend.Documents(kind, c.namespace, "", math.MaxInt) {
			if own[[2]string{kind, d.Name}] {
				continue
			}
			calls := map[string]bool{}
			for _, match := range taskMember.FindAllSubmatch(definitionIn(kind, d.Body), -1) {
				if _, found := slices.BinarySearch(removed, string(match[1])); found {
					calls["calls "+string(match[1])] = true
				}
			}
			if len(calls) > 0 {
				c.add(wire.ChangeBroken, kind, d.Name, slices.Sorted(maps.Keys(calls))...)
			}
		}
	}
}

// maxDepth limits how deep differences looks into objects, because it decodes each level again.
const maxDepth = 4

// differences lists the members in which two JSON values differ, such as `retry.max: 1 → 3`. nil is an absent value.
func differences(path string, a, b json.RawMessage) (list []string) {
	if bytes.Equal(a, b) {
		return nil
	}
	var was, now map[string]json.RawMessage
	if strings.Count(path, ".") >= maxDepth || json.Unmarshal(a, &was) != nil || json.Unmarshal(b, &now) != nil {
		return []string{path + ": " + shortValue(a) + " → " + shortValue(b)}
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(was)), maps.Keys(now))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		list = append(list, differences(strings.TrimPrefix(path+"."+name, "."), was[name], now[name])...)
	}
	return list
}

func shortValue(text []byte) string {
	if text == nil {
		return "none"
	}
	return queue.Clip(string(text), maxValue)
}
