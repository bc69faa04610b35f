package postgres

import (
	"encoding/json"
	"maps"
	"testing"

	"github.com/windrow-dev/windrow/runtime/connect"
)

func TestLoginParameters(t *testing.T) {
	type texts = map[string]string
	own := texts{"application_name": "windrow", "options": "-c a=1"}
	for _, test := range []struct {
		asked, want texts // want is nil if it is refused
	}{
		{texts{"user": "ann", "database": "sales"}, own},
		{texts{"user": "ann", "database": "ann", "_pq_.x": "1"}, own},
		{texts{"user": "ann", "database": "etl"}, nil},
		{texts{"DateStyle": "ISO", "application_name": "a", "options": `--b=x\ y`}, texts{"DateStyle": "ISO", "application_name": "a", "options": `-c a=1 --b=x\ y`}},
		{texts{"options": "-c application_name=a"}, texts{"options": "-c a=1 -c application_name=a"}},
		{texts{"replication": "off"}, own},
		{texts{"replication": "true"}, nil},
	} {
		to := &connect.Target{Name: "warehouse", Schema: "sales", Login: "etl", Extra: map[string]json.RawMessage{"options": json.RawMessage(`"-c a=1"`)}}
		var got texts
		var err error
		to.Parameters, err = forwardedParameters(to, test.asked)
		if err == nil {
			got, err = loginParameters(to)
		}
		if (err == nil) != (test.want != nil) || !maps.Equal(got, test.want) {
			t.Errorf("%v: %v, %v", test.asked, got, err)
		}
	}
}
