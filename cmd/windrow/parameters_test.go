package main

import (
	"encoding/json"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const exampleParams = `{"$defs":{"To":{"type":"string","format":"email"}},"type":"object","required":["to"],"x-windrow-args":["to","draft"],"properties":{
	"mode":{"enum":["fast","slow"],"default":"fast"},
	"draft":{"type":["boolean","null"],"default":false,"description":"do not send it"},
	"to":{"type":"array","items":{"$ref":"#/$defs/To"}},
	"any":{}}}`

// TestHelp_showsTheParametersOfATask checks --help after the name of a task or workflow.
func TestHelp_showsTheParametersOfATask(t *testing.T) {
	mail := wire.Module{Name: "mail",
		Tasks: []wire.ModuleTask{{Name: "render", Description: "Fills a\ntemplate.", Params: json.RawMessage(exampleParams)}, {Name: "ping"}}}
	celery := wire.Module{Name: "proj", Tasks: []wire.ModuleTask{{Name: "send_email", FullName: true}}}
	clitest.Canned{
		"GET /v1/modules/mail": mail,
		"GET /v1/modules":      clitest.List(mail, celery),
		"GET /v1/workflows/etl": wire.Workflow{Name: "etl",
			Definition: json.RawMessage(`{"params":{"required":["day"],"properties":{"day":{"type":"string","format":"date"}}}}`)},
	}.Serve(t)
	for name, args := range map[string][]string{
		"help-task":      {"task", "run", "mail.render", "--help"},
		"help-full-name": {"task", "submit", "send_email", "--help"},
		"help-workflow":  {"workflow", "run", "etl", "--help"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).Golden(t, name) })
	}
	invoke(t, "", "task", "run", "none.main", "--help").Want(t, cli.ExitOK).Says(t, "Cannot show the parameters of none.main")
}
