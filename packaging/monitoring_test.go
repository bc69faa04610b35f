package packaging

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/node/metrics"
)

var metricName = regexp.MustCompile(`\bwindrow_[a-z_]+`)

// TestMonitoring_usesExistingMetrics verifies that all metrics in the alert rules, the
// dashboard and the chart exist.
func TestMonitoring_usesExistingMetrics(t *testing.T) {
	exist := map[string]bool{}
	for _, m := range metrics.List {
		exist[m.Name] = true
		if m.Kind == "histogram" {
			exist[m.Name+"_bucket"] = true
		}
	}
	for _, file := range []string{"monitoring/alerts.yaml", "monitoring/alerts_test.yaml", "monitoring/dashboard.json", "helm/windrow/templates/workers.yaml"} {
		text, err := os.ReadFile(filepath.FromSlash(file))
		if err != nil {
			t.Fatal(err)
		}
		names := metricName.FindAllString(string(text), -1)
		if len(names) == 0 {
			t.Errorf("%s uses no metrics", file)
		}
		for _, name := range names {
			if !exist[name] {
				t.Errorf("%s uses the metric %s, which does not exist", file, name)
			}
		}
	}
}

// TestDashboard_isValid checks colors, and lets promtool parse the queries as if they were rules.
func TestDashboard_isValid(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("monitoring", "dashboard.json"))
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct {
			Title, Type string
			Targets     []struct{ Expr string }
			FieldConfig struct {
				Defaults struct{ Thresholds json.RawMessage }
			}
		}
	}
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	var rules strings.Builder
	rules.WriteString("groups:\n- name: dashboard\n  rules:\n")
	for _, p := range dashboard.Panels {
		if p.Type == "stat" && p.FieldConfig.Defaults.Thresholds == nil {
			t.Errorf("the panel %q has no thresholds, so Grafana shows values from 80 in red", p.Title)
		}
		for _, target := range p.Targets {
			expr, err := json.Marshal(strings.ReplaceAll(target.Expr, "$__rate_interval", "5m"))
			if err != nil {
				t.Fatal(err)
			}
			rules.WriteString("  - record: panel\n    labels: {title: \"" + p.Title + "\"}\n    expr: " + string(expr) + "\n")
		}
	}
	file := filepath.Join(t.TempDir(), "rules.yaml")
	if err := os.WriteFile(file, []byte(rules.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	check(t, "promtool", "check", "rules", "--lint=none", file)
}

func TestAlerts_fireAsExpected(t *testing.T) {
	check(t, "promtool", "test", "rules", filepath.Join("monitoring", "alerts_test.yaml"))
}

// install says how to get the programs for check.
var install = map[string]string{"helm": "see https://helm.sh/docs/intro/install/", "promtool": "apt-get install prometheus"}

// check runs a program that tests files, if it is installed.
func check(t *testing.T, name string, args ...string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skipf("needs %s: %s", name, install[name])
	}
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
		t.Errorf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}
