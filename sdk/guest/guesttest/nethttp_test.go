package guesttest_test

import (
	"net/http"
	"testing"

	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/guest/guesttest"
)

type letter struct {
	To []string `json:"to" windrow:"min=1"`
	CC []string `json:"cc"`
}

var postLetter = guest.Handle("post_letter", func(*guest.Context, letter) (int, error) {
	response, err := http.Get("https://mail.example/")
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
})

var _ = guest.Handle("write_letter", func(ctx *guest.Context, to []string) (int, error) {
	child, err := postLetter.Spawn(ctx, letter{To: to})
	if err != nil {
		return 0, err
	}
	return child.Get(ctx)
})

func TestHTTP_servesTheDefaultClient(t *testing.T) {
	a := guesttest.Run(t, "post_letter", letter{To: []string{"ada"}}, guesttest.HTTP(map[string]http.Handler{"mail.example": http.NotFoundHandler()}))
	if got := guesttest.Output[int](t, a); got != http.StatusNotFound {
		t.Errorf("got %d", got)
	}
}

func TestSpawn_checksTheInput(t *testing.T) {
	ended := guesttest.Ended(guesttest.Success("child", 7))
	if got := guesttest.Output[int](t, guesttest.Run(t, "write_letter", []string{"ada"}, ended)); got != 7 {
		t.Errorf("got %d", got)
	}
	if a := guesttest.Run(t, "write_letter", nil, ended); !a.FailedWith(guest.TypeInvalidCanvas) {
		t.Errorf("got %+v", a.Failure)
	}
}
