package upload

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func FuzzReadManifest(f *testing.F) {
	f.Add(`{"abi":1,"tasks":[{"name":"a","on_failure":".a"}],"workflows":[{"name":"w"}],"schedules":[{"name":"s","every":"1s"}]}`)
	f.Add(`{"abi":1,"tasks":[` + strings.Repeat("{},", 200_000) + `{}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		peakmem.Check(t, queue.DecodedSize*int64(len(text))+4<<20, func() { _ = ReadManifest([]byte(text), "m", &wire.Module{}) })
	})
}

func TestReadManifest_limitsItsWorkflows(t *testing.T) {
	for count, accepted := range map[int]bool{maxDefinitions: true, maxDefinitions + 1: false} {
		list := make([]string, count)
		for i := range list {
			list[i] = fmt.Sprintf(`{"name":"w%d"}`, i)
		}
		if err := ReadManifest([]byte(`{"abi":1,"workflows":[`+strings.Join(list, ",")+`]}`), "m", &wire.Module{}); (err == nil) != accepted {
			t.Errorf("%d workflows: %v", count, err)
		}
	}
}

func TestReadManifest_rejectsRepeatedAndWronglyCasedKeys(t *testing.T) {
	for text, accepted := range map[string]bool{
		`{"abi":1,"tasks":[{"name":"a","later":1}],"later":1}`:                            true,
		`{"abi":1,"Tasks":[{"name":"a"}]}`:                                                false,
		`{"abi":1,"tasks":[{"name":"a","Defaults":{}}]}`:                                  false,
		`{"abi":1,"tasks":[{"name":"a"}],"schedules":[{"name":"s","every":1,"every":2}]}`: false,
	} {
		if err := ReadManifest([]byte(text), "m", &wire.Module{}); (err == nil) != accepted {
			t.Errorf("%s: %v", text, err)
		}
	}
}
