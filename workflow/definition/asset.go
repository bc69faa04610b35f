package definition

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxAssets limits the assets that a node produces, and those that it reads.
const maxAssets = 100

// assets reads the assets that the node produces. Those that it reads are only
// shown to people.
func (r *reader) assets() error {
	for _, x := range [...]struct {
		field string
		names []string
	}{{"outlets", r.n.Outlets}, {"inlets", r.n.Inlets}} {
		if len(x.names) > maxAssets {
			return wrong(x.field, fmt.Sprintf("has more than %d assets", maxAssets))
		}
		for i, name := range x.names {
			if err := AssetName(name); err != nil {
				return wire.InField(fmt.Sprintf("%s[%d]", x.field, i), err)
			}
			if slices.Contains(x.names[:i], name) {
				return wrong(fmt.Sprintf("%s[%d]", x.field, i), "is used twice")
			}
		}
	}
	r.s.Outlets = r.n.Outlets
	return nil
}

// AssetName returns an error if s is not a valid name of an asset.
func AssetName(s string) error {
	if IsSignal(s) && s[0] != '-' && s[0] != '.' && s[0] != ':' {
		return nil
	}
	return wrong("", fmt.Sprintf("%.40q is not a valid asset name: use up to 128 of A-Z, a-z, 0-9, _, -, . and :, starting with a letter, a digit or _", s))
}
