package terminal

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestActivity_showsSlowStepsWithTheirTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var shown strings.Builder
		StartActivity(&shown, "quick").Stop()
		a := StartActivity(&shown, "uploading")
		<-time.After(700 * time.Millisecond)
		a.Set("importing")
		<-time.After(500 * time.Millisecond)
		a.Stop()
		if want := "\r\x1b[Kuploading (0s)\r\x1b[Kimporting (1s)\r\x1b[K"; shown.String() != want {
			t.Errorf("got %q, want %q", shown.String(), want)
		}
	})
}
