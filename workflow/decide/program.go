package decide

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/queue"
)

// In expressions, a file is the digest of its blob, and a folder is an object with the digest for each name. So the
// leader passes files between steps without reading them.

// ArtifactLookup fetches what tasks have left besides their results.
type ArtifactLookup interface {
	// Task returns the current task of a node.
	Task(node uint32) queue.ID
	// Outcome returns a task with its artifacts. It is empty if the task does not exist.
	Outcome(task queue.ID) (queue.Detail, error)
	// ItemTasks returns the task of each item, for the task of a map.
	ItemTasks(task queue.ID) ([]queue.ID, error)
	// StoreStdout stores the stdout of a task as a blob, and returns its digest.
	StoreStdout(task *queue.Detail) (string, error)
}

// artifactOf returns the field files, stdout or exit_code of an upstream node. It returns nil for null.
func (q *evaluation) artifactOf(name, field string) ([]byte, error) {
	node, err := q.upstream(name)
	if err != nil {
		return nil, err
	}
	task, err := q.Lookup.Outcome(q.Lookup.Task(node))
	if err != nil {
		return nil, err
	}
	path := "tasks." + name + "." + field
	switch a := &task.Artifacts; {
	case task.Spec.IsNode() && task.Spec.Task == "map" && field == "files":
		return filesOfItems(q.Lookup, path, &task)
	case task.Spec.IsNode():
		return nil, fault(path, "does not exist, because this step calls no task itself: use its result")
	case field == "files":
		digests := map[string]string{}
		addFiles(digests, "", a.Files)
		return json.Marshal(digests)
	case field == "exit_code" && a.Exited():
		return json.Marshal(a.ExitCode)
	case field == "stdout" && a.StdoutBlob != "":
		return json.Marshal(a.StdoutBlob)
	case field == "stdout" && a.Stdout.IsKept():
		digest, err := q.Lookup.StoreStdout(&task)
		return strconv.AppendQuote(nil, digest), err
	}
	return nil, nil
}

// filesOfItems returns the outputs of a map. Those of each item are in a folder that is named after its index.
func filesOfItems(lookup ArtifactLookup, path string, step *queue.Detail) ([]byte, error) {
	items, err := lookup.ItemTasks(step.ID)
	if err != nil {
		return nil, err
	}
	hadNoItems := string(step.Result) == "[]"
	if len(items) == 0 && step.State == queue.Success && !hadNoItems {
		return nil, fault(path, "does not exist, because this map was marked as successful or runs workflows: use its result")
	}
	digests := map[string]string{}
	for i, id := range items {
		item, err := lookup.Outcome(id)
		if err != nil {
			return nil, err
		}
		addFiles(digests, strconv.Itoa(i)+"/", item.Artifacts.Files)
		if len(digests) > queue.MaxMapFiles {
			return nil, fault(path, fmt.Sprintf("has more than %d files: use fewer items, or let each keep one archive", queue.MaxMapFiles))
		}
	}
	return json.Marshal(digests)
}

func addFiles(digests map[string]string, prefix string, files []queue.File) {
	for _, f := range files {
		digests[prefix+f.Name] = f.Digest
	}
}

// inputFiles converts the values of expressions to the files of a call. The name "." stands for /tmp itself. Whoever
// proposes the decision checks the names and the digests.
func inputFiles(field string, object json.RawMessage) (json.RawMessage, error) {
	var sources map[string]json.RawMessage
	if err := json.Unmarshal(object, &sources); err != nil {
		return nil, err
	}
	digests := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		files, ok := expandSource(name, sources[name])
		if !ok {
			return nil, fault(field+"."+name, "the result is "+clip(sources[name])+"; it must be a file, the files of a step, or the stdout of a command that has run")
		}
		for _, f := range files {
			if _, twice := digests[f.Name]; twice {
				return nil, fault(field, fmt.Sprintf("two sources have the file %.80q: put them into different folders", f.Name))
			}
			digests[f.Name] = f.Digest
		}
	}
	return json.Marshal(digests)
}

// declaresStdin reports whether the definition itself names a file for stdin. template can be nil.
func declaresStdin(template json.RawMessage) bool {
	var sources map[string]json.RawMessage
	return json.Unmarshal(template, &sources) == nil && sources[queue.StdinFile] != nil
}

// checkNoStdin checks the computed files of a call that has arguments or an item. The caller of a run chooses the
// names of its files, and must not be able to replace the input that the definition gives to a command. files can be nil.
func checkNoStdin(field string, files json.RawMessage) error {
	list, err := queue.ParseFiles(files)
	if slices.ContainsFunc(list, func(f queue.File) bool { return f.Name == queue.StdinFile }) {
		return fault(field, "the file stdin replaces the input of a command: put the files into a folder, "+
			"or name stdin in files and leave out input, args and kwargs")
	}
	return err
}

// expandSource returns a file, or the files of a folder.
func expandSource(name string, source json.RawMessage) (files []queue.File, ok bool) {
	if source[0] == '"' {
		files = []queue.File{{Name: name}}
		return files, json.Unmarshal(source, &files[0].Digest) == nil
	}
	var folder map[string]string
	if source[0] != '{' || json.Unmarshal(source, &folder) != nil {
		return nil, false
	}
	files = queue.SortedFiles(folder)
	if name != "." {
		for i := range files {
			files[i].Name = name + "/" + files[i].Name
		}
	}
	return files, true
}

// programArguments converts the values of expressions to the arguments of a program.
func programArguments(field string, list json.RawMessage) (json.RawMessage, error) {
	return stringList(field, list, queue.CheckArgv)
}

// outputNames converts the values of expressions to the outputs of a call.
func outputNames(field string, list json.RawMessage) (json.RawMessage, error) {
	return stringList(field, list, queue.CheckOutputs)
}

func stringList(field string, list json.RawMessage, check func([]string) error) (_ json.RawMessage, err error) {
	var values []json.RawMessage
	if err := json.Unmarshal(list, &values); err != nil {
		return nil, err
	}
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i], err = asString(fmt.Sprintf("%s[%d]", field, i), v)
		if err != nil {
			return nil, err
		}
	}
	if err := check(texts); err != nil {
		return nil, fault(field, err.Error())
	}
	return json.Marshal(texts)
}

// environment converts the values of expressions to environment variables.
func environment(field string, object json.RawMessage) (_ json.RawMessage, err error) {
	var values map[string]json.RawMessage
	if err := json.Unmarshal(object, &values); err != nil {
		return nil, err
	}
	env := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		env[name], err = asString(field+"."+name, values[name])
		if err != nil {
			return nil, err
		}
	}
	if err := queue.CheckEnv(env); err != nil {
		return nil, fault(field, err.Error())
	}
	return json.Marshal(env)
}

// asString returns a string unchanged, and other values as JSON.
func asString(field string, value json.RawMessage) (text string, err error) {
	switch value[0] {
	case 'n':
		return "", fault(field, "must be a string or a number, not null")
	case '"':
		err = json.Unmarshal(value, &text)
		return text, err
	}
	return string(value), nil
}
