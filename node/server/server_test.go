package server

import (
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/state"
)

func TestSupported_isWhatAllServersSupport(t *testing.T) {
	of := func(versions ...uint32) (list []cluster.Member) {
		for i, v := range versions {
			list = append(list, cluster.Member{ID: string(rune('a' + i)), Version: v})
		}
		return list
	}
	for _, x := range []struct {
		name    string
		members []cluster.Member
		version uint32
		less    []string
	}{
		{"all new", of(state.Version, state.Version), state.Version, nil},
		{"one old", of(state.Version, 1, state.Version), 1, []string{"b"}},
		{"one newer", of(state.Version, state.Version+1), state.Version, nil},
		{"one never heard of", of(state.Version, 0), 0, []string{"b"}},
	} {
		if version, less := supported(x.members); version != x.version || !slices.Equal(less, x.less) {
			t.Errorf("%s: version %d, less %v", x.name, version, less)
		}
	}
}
