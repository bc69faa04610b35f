package settingscmd

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func TestRouteFlags_setOptions(t *testing.T) {
	var f routeFlags
	cmd := &cobra.Command{Args: cli.ArgCount(0, 0), RunE: func(*cobra.Command, []string) error { return nil }}
	f.add(cmd)
	f.call.TakeArgv(cmd)
	cmd.SetArgs([]string{"--queue", "q", "--priority", "3", "--timeout", "1m", "--soft-timeout", "30s", "--cpu-timeout", "10s", "--memory", "32MiB", "--retry",
		"2", "--max-deliveries", "2",
		"--rate-limit", "10/s", "--pool", "p", "--pool-slots", "2", "--result-ttl", "10s", "--label", "a=b", "--", "-v"})
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}
	r, err := f.route("*")
	if err != nil {
		t.Fatal(err)
	}
	const want = "argv queue priority timeout soft_timeout cpu_timeout memory retry max_deliveries rate_limit pool pool_slots result_ttl labels"
	if got := strings.Join(r.SetKeys(), " "); got != want {
		t.Errorf("the route has %s, want %s", got, want)
	}
}
