package redis

import (
	"fmt"
	"strings"
	"testing"

	driver "github.com/redis/go-redis/v9"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

func TestSession_selectsAmongSeveralConnections(t *testing.T) {
	s := testservice.Redis(t)
	p := protocol(t)
	for _, x := range []struct {
		other    string // database of the second connection; the first has 1
		database int
		want     string
	}{{"0", 1, "1 <nil>"}, {"0", 0, "1 <nil>"}, {"0", 1, "2 <nil>"}, {"0", 2, "refused"}, {"2", 1, "3 <nil>"}, {"2", 0, "select the database of one"}} {
		both, other := target(s), target(s)
		both.Schema, other.Name, other.Schema, both.Others = "1", "locks", x.other, []*connect.Target{other}
		a := begin(t, p, both)
		c := a.client(func(o *driver.Options) { o.DB = x.database })
		n, err := c.Incr(a.ctx, "visits").Result()
		if got := fmt.Sprint(n, " ", err); !strings.Contains(got, x.want) {
			t.Errorf("%+v: %s", x, got)
		}
		_ = c.Close()
		a.wait()
	}
}
