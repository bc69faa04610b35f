// Ordinary Go, which must behave as it does outside a sandbox, or fail.
package main

import (
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/testdata/ordinary/client"
	"github.com/windrow-dev/windrow/sdk/guest"
)

type mail struct {
	CC []string `json:"cc"`
}

var count = guest.Handle("count", func(_ *guest.Context, m mail) (int, error) { return 1 + len(m.CC), nil })

var _ = guest.Handle("child", func(ctx *guest.Context, _ struct{}) (int, error) {
	child, err := count.Spawn(ctx, mail{})
	if err != nil {
		return 0, err
	}
	return child.Get(ctx)
})

var _ = guest.Handle("get", func(*guest.Context, struct{}) (bool, error) {
	_, err := http.Get("http://api/")
	if err == nil {
		_, err = client.API.Get("http://api/")
	}
	return err == nil, err
}, guest.Connections("api"))

var _ = guest.Handle("many", func(*guest.Context, struct{}) (bool, error) {
	errs := make([]error, 100)
	var requests sync.WaitGroup
	for i := range errs {
		requests.Go(func() { _, errs[i] = http.Head("http://api/") })
	}
	requests.Wait()
	return true, errors.Join(errs...)
}, guest.Connections("api"))

var _ = guest.Handle("dial", func(*guest.Context, struct{}) (bool, error) {
	_, err := net.Dial("tcp", "api:80")
	return err == nil, nil
})

var _ = guest.Handle("zone", func(*guest.Context, struct{}) (string, error) {
	zone, err := time.LoadLocation("Europe/Berlin")
	return zone.String(), err
})

func main() { guest.Main() }
