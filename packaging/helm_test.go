package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestChart_isValid renders the chart with its options.
func TestChart_isValid(t *testing.T) {
	for name, options := range map[string][]string{
		"default":       nil,
		"one server":    {"--set", "servers.replicas=1"},
		"everything":    {"--set", "monitoring.enabled=true,ingress.enabled=true,workers.autoscaling.enabled=true"},
		"cert-manager":  {"--set", "tls.issuerRef.name=ca"},
		"sign-in":       {"--set", "signIn.issuer=https://login.example.com,signIn.clientSecret=x,signIn.roles={a=viewer:*,b=operator:sales},ingress.enabled=true"},
		"public client": {"--set", "signIn.issuer=https://login.example.com,signIn.roles={a=viewer:*}"},
		"own secrets":   {"--set", "tls.serverSecret=a,tls.workerSecret=b,existingSecret=c"},
	} {
		t.Run(name, func(t *testing.T) {
			check(t, "helm", append([]string{"lint", "--strict", "--quiet", "helm/windrow"}, options...)...)
		})
	}
}

// TestChart_passesOptions verifies that options of windrowd reach it as the user wrote them.
func TestChart_passesOptions(t *testing.T) {
	if _, err := exec.LookPath("helm"); err != nil {
		t.Skip("needs helm: " + install["helm"])
	}
	values := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(values,
		[]byte("workers: {options: {max_module: 100000000, queues: [mail, reports], insecure: false, log_level: debug}, env: [{name: OTEL_TRACES_SAMPLER, value: always_off}]}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "helm", "template", "helm/windrow", "--values", values).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{
		`{name: WINDROW_MAX_MODULE, value: "100000000"}`, `{name: WINDROW_QUEUES, value: "mail,reports"}`,
		`{name: WINDROW_INSECURE, value: "false"}`, `{name: WINDROW_LOG_LEVEL, value: "debug"}`,
		"- name: OTEL_TRACES_SAMPLER",
	} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the pods lack %s", want)
		}
	}
}
