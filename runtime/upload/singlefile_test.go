package upload

import (
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestPackFile_rejectsPackagesAndBinaries(t *testing.T) {
	for text, accepted := range map[string]bool{
		"import json\n": true,
		"# /// script\n# dependencies = []\n# ///\n":                                                        true,
		"# /// script\n# dependencies = [\n# ]\n# ///\n":                                                    true,
		"# /// script\n# dependencies = ['requests']\n# ///\n":                                              false,
		"# /// script\r\n# requires-python = '>3'\r\n# dependencies = [\r\n#   'rich',\r\n# ]\r\n# ///\r\n": false,
		"\x00asm\x01\x00\x00\x00":                                                                           false,
	} {
		if _, err := packFile("job", wire.TypePython, []byte(text)); accepted != (err == nil) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
