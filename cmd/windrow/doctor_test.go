package main

import (
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestDoctor_failsOnlyForErrors(t *testing.T) {
	warning := wire.Finding{Severity: wire.SeverityWarning, Node: "n1", About: "disk", Text: "The disk is slow.", Fix: "Use another one."}
	for name, c := range map[string]struct {
		findings []wire.Finding
		code     int
	}{
		"doctor-healthy": {nil, cli.ExitOK},
		"doctor-warning": {[]wire.Finding{warning}, cli.ExitOK},
		"doctor-error":   {[]wire.Finding{{Severity: wire.SeverityError, About: "cluster", Text: "No leader.", Fix: "Start servers."}, warning}, cli.ExitFailed},
	} {
		clitest.Canned{"GET /v1/cluster/diagnosis": &wire.Diagnosis{Nodes: []string{"n1", "n2"}, Findings: c.findings}}.Serve(t)
		invoke(t, "", "cluster", "doctor").Want(t, c.code).Golden(t, name)
	}
}
