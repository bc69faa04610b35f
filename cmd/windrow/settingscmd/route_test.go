package settingscmd

import (
	"reflect"
	"testing"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

// TestRouteFlags_everyOption sets every option of a route that the API
// supports.
func TestRouteFlags_everyOption(t *testing.T) {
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
	r, err := f.route("*", cmd.Flags())
	if err != nil {
		t.Fatal(err)
	}
	for v, i := reflect.ValueOf(r), 0; i < v.NumField(); i++ {
		if v.Field(i).IsZero() {
			t.Errorf("windrow queue route set has no flag for %s", v.Type().Field(i).Name)
		}
	}
}
