package secret

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// secretCapability lets a task read a secret, whose name follows.
const secretCapability = "secret:"

// SecretForTask returns the value of a secret. The task must name the secret, and the secret must
// list the task's module.
func (s *Store) SecretForTask(task *queue.Spec, name string) (string, error) {
	m, err := s.manifest(task)
	if err != nil {
		return "", err
	}
	if !slices.Contains(m.capabilities[task.Task], secretCapability+name) {
		return "", fmt.Errorf(`the task does not name secret %.255q: add secrets=[%.255q] to it`, name, name)
	}
	return s.secretForModule(task.Namespace, task.Module, name)
}

// CheckCapability returns an error unless a task's manifest has a capability.
func (s *Store) CheckCapability(task *queue.Spec, name string) error {
	m, err := s.manifest(task)
	if err == nil && !slices.Contains(m.capabilities[task.Task], name) {
		err = fmt.Errorf(`the task lacks the capability %s: add capabilities=[%q] to it`, name, name)
	}
	return err
}

func (s *Store) secretForModule(namespace, module, name string) (string, error) {
	body, err := readSecret(&reader{from: s.Documents}, namespace, name)
	if err != nil {
		return "", fmt.Errorf("%w: create it with windrow secret set %.255s --module %s", err, name, module)
	}
	if !slices.Contains(body.Modules, module) && !slices.Contains(body.Modules, command.AllModules) {
		return "", fmt.Errorf("module %s is not allowed to read secret %s: allow it with windrow secret set %s --module %s",
			module, name, name, strings.Join(append(body.Modules, module), ","))
	}
	return s.decryptSecret(body, namespace, name)
}

// Variable returns the value of a variable as JSON, or nil if it does not exist.
func (s *Store) Variable(namespace, name string) []byte {
	d, ok := s.Documents.Document(command.KindVariable, namespace, name, 0)
	if !ok {
		return nil
	}
	return command.VariableOf(d.Body).Value
}

// Environment contains the environment variables of a module, with values in place of references.
type Environment struct {
	Values  map[string]string
	Secrets []string // the values of the secrets in them
	// ImportID and Settings are set for a DAG folder: wire.ModuleImport.ID, and importSettings as JSON.
	ImportID string
	Settings json.RawMessage
}

// Limits of an environment.
const (
	maxEnvironment = 256 << 10 // bytes of all values
	maxEnvSecrets  = 50
)

// EnvironmentForTask returns the environment variables of a task's module that refer to secrets or
// variables.
func (s *Store) EnvironmentForTask(task *queue.Spec) (*Environment, error) {
	m, err := s.manifest(task)
	if err != nil {
		return nil, err
	}
	e, err := s.Environment(task.Namespace, task.Module, m.env)
	if err == nil && m.imported != nil {
		e.ImportID = m.imported.ID
		e.Settings, err = s.importSettings(task.Namespace, task.Module, m.imported, m.checked)
	}
	return e, err
}

// Environment replaces ${secrets.NAME} and ${vars.NAME} in the environment variables of a module.
// References inside their values are not replaced.
func (s *Store) Environment(namespace, module string, env map[string]string) (*Environment, error) {
	x := &expansion{store: s, namespace: namespace, module: module, Environment: Environment{Values: map[string]string{}}}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		value, err := x.expand(env[name])
		if err != nil {
			return nil, fmt.Errorf("environment variable %.100s: %w", name, err)
		}
		x.Values[name] = value
	}
	return &x.Environment, nil
}

// expansion builds an environment.
type expansion struct {
	Environment
	store             *Store
	namespace, module string
	size              int // of all values so far
}

func (x *expansion) expand(text string) (string, error) {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		out.WriteString(before)
		if !found {
			return out.String(), nil
		}
		if !strings.HasPrefix(rest, "secrets.") && !strings.HasPrefix(rest, "vars.") {
			out.WriteString("${")
			text = rest
			continue
		}
		reference, after, closed := strings.Cut(rest, "}")
		if !closed {
			return "", fmt.Errorf("${%.100s lacks its closing brace", reference)
		}
		value, err := x.lookUp(reference)
		x.size += len(value)
		switch {
		case err != nil:
			return "", err
		case strings.ContainsRune(value, 0):
			return "", fmt.Errorf("${%s} contains a zero byte, which an environment cannot have: store it as base64", reference)
		case x.size > maxEnvironment || len(x.Secrets) > maxEnvSecrets:
			return "", fmt.Errorf("the environment is too large: the limits are %d KiB and %d secrets", maxEnvironment>>10, maxEnvSecrets)
		}
		out.WriteString(value)
		text = after
	}
}

// lookUp returns the value of secrets.NAME or vars.NAME. A variable that is not a text stays JSON.
func (x *expansion) lookUp(reference string) (string, error) {
	kind, name, _ := strings.Cut(reference, ".")
	if kind == "secrets" {
		value, err := x.store.secretForModule(x.namespace, x.module, name)
		if err == nil && !slices.Contains(x.Secrets, value) {
			x.Secrets = append(x.Secrets, value)
		}
		return value, err
	}
	raw := x.store.Variable(x.namespace, name)
	if len(raw) == 0 {
		return "", fmt.Errorf("no variable %.255s in namespace %q: create it with windrow variable set %.255s VALUE", name, x.namespace, name)
	}
	text := string(raw)
	if raw[0] == '"' {
		err := json.Unmarshal(raw, &text)
		return text, err
	}
	return text, nil
}

// apiCapability lets a task read and revoke the tasks of its namespace.
const apiCapability = "api:tasks"

// CheckAPI returns an error unless a task can call the API.
func (s *Store) CheckAPI(task *queue.Spec) error {
	m, err := s.manifest(task)
	if err == nil && !slices.Contains(m.capabilities[task.Task], apiCapability) {
		err = fmt.Errorf("the task cannot call the API: add %s to its capabilities", apiCapability)
	}
	return err
}
