package settings

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// MaxSize is the limit of a variable, secret or connection, in bytes.
const MaxSize = queue.MaxInline

// settingKind serves the endpoints that variables, secrets and connections share.
type settingKind[W any] struct {
	handlers *Handlers
	kind     string
	show     func(*command.Document) (W, error)
}

func (h *Handlers) variables() settingKind[wire.Variable] {
	return settingKind[wire.Variable]{h, command.KindVariable, variableOf}
}

func (h *Handlers) secrets() settingKind[wire.Secret] {
	return settingKind[wire.Secret]{h, command.KindSecret, secretOf}
}

func (h *Handlers) connections() settingKind[wire.Connection] {
	return settingKind[wire.Connection]{h, command.KindConnection, connectionOf}
}

// list lists the settings of a kind by name.
func (k settingKind[W]) list(req *endpoint.Request) error {
	return endpoint.SendDocuments(req, k.kind, func(d *command.Document) (W, bool, error) {
		w, err := k.show(d)
		return w, true, err
	})
}

func (k settingKind[W]) get(req *endpoint.Request) error { return k.send(req, http.StatusOK) }

func (k settingKind[W]) send(req *endpoint.Request, status int) error {
	d, ok := k.handlers.backend.Document(k.kind, req.Namespace, req.Name, 0)
	if !ok {
		return k.missing(req)
	}
	w, err := k.show(&d)
	if err != nil {
		return err
	}
	return req.Send(status, &w)
}

// missing returns the error for a setting that does not exist.
func (k settingKind[W]) missing(req *endpoint.Request) error {
	return refusal.New(wire.CodeNotFound, "no %s %q in namespace %q: create it with PUT /v1/%ss/%s", k.kind, req.Name, req.Namespace, k.kind, req.Name)
}

// remove deletes a document.
func (k settingKind[W]) remove(req *endpoint.Request) error {
	if _, err := req.Delete(k.kind, req.Name); err != nil {
		return err
	}
	return req.SendNothing()
}

func variableOf(d *command.Document) (wire.Variable, error) {
	v := command.VariableOf(d.Body)
	return wire.Variable{Key: d.Name, Value: v.Value, Description: v.Description, Version: d.Version, UpdatedAt: endpoint.TimeAt(d.CreatedAt)}, nil
}

// putVariable creates (201) or changes (200) a variable.
func (h *Handlers) putVariable(req *endpoint.Request) error {
	var ask wire.VariableSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	var value bytes.Buffer
	var err error
	if len(ask.Value) > 0 {
		err = json.Compact(&value, ask.Value)
	}
	switch {
	case err != nil:
		return err
	case value.Len() == 0:
		return endpoint.FieldError("value", `required: use any JSON value, such as {"value": {"limit": 10}}`)
	case value.Len() > MaxSize:
		return endpoint.FieldError("value", fmt.Sprintf("larger than %d KiB: upload large data as a blob and store its digest here", MaxSize>>10))
	}
	if err := endpoint.CheckDescription(ask.Description); err != nil {
		return err
	}
	v := command.Variable{Value: value.Bytes(), Description: ask.Description}
	put := &command.PutDocument{Kind: command.KindVariable, Namespace: req.Namespace, Name: req.Name, Body: v.Body(), IfVersion: req.IfVersion}
	r, index, err := req.Propose(put)
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return h.variables().send(req, statusOf(&r))
}

func statusOf(r *command.Result) int {
	if r.Created {
		return http.StatusCreated
	}
	return http.StatusOK
}

func secretOf(d *command.Document) (wire.Secret, error) {
	var body command.Secret
	if err := json.Unmarshal(d.Body, &body); err != nil {
		return wire.Secret{}, fmt.Errorf("read secret %s: %w", d.Name, err)
	}
	return wire.Secret{Name: d.Name, Description: body.Description, Modules: body.Modules, Version: d.Version, UpdatedAt: endpoint.TimeAt(d.CreatedAt)}, nil
}

// putSecret creates (201) or changes (200) a secret.
func (h *Handlers) putSecret(req *endpoint.Request) error {
	var ask wire.SecretSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	switch {
	case ask.Value == "":
		return endpoint.FieldError("value", `required: use a string, such as {"value": "hunter2"}`)
	case len(ask.Value) > MaxSize:
		return endpoint.FieldError("value", fmt.Sprintf("larger than %d KiB", MaxSize>>10))
	}
	if err := endpoint.CheckDescription(ask.Description); err != nil {
		return err
	}
	if err := checkModules(ask.Modules, command.AllModules); err != nil {
		return err
	}
	sealed, err := h.backend.Seal([]byte(ask.Value), command.KindSecret, req.Namespace, req.Name)
	if err != nil {
		return err
	}
	put := &command.PutDocument{Kind: command.KindSecret, Namespace: req.Namespace, Name: req.Name}
	status, err := req.Replace(put, func(old *command.Document) ([]byte, error) {
		body := command.Secret{Description: ask.Description, Modules: ask.Modules, Sealed: sealed}
		if old != nil && ask.Modules == nil {
			had, err := secretOf(old)
			if err != nil {
				return nil, err
			}
			body.Modules = had.Modules
		}
		return json.Marshal(&body)
	})
	if err != nil {
		return err
	}
	return h.secrets().send(req, status)
}

// checkModules checks the list of the modules that can use a setting. It can also contain the given texts.
func checkModules(list []string, also ...string) error {
	if len(list) > MaxList {
		return endpoint.FieldError("modules", fmt.Sprintf("the limit is %d", MaxList))
	}
	for i, m := range list {
		if !submit.IsLowerName(m) && !slices.Contains(also, m) {
			return endpoint.FieldError(fmt.Sprintf("modules[%d]", i), "not a valid module name: "+submit.NameRules["module"])
		}
	}
	return nil
}
