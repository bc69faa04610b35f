package project

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

// narrowCall matches calls whose results have 32 bits in our numpy and pandas, too, but 64 on Linux: positions, counts, and
// the draws of the old random functions. A match in a comment, or of another function with such a name, only costs a line.
var narrowCall = regexp.MustCompile(`\b(arg(?:sort|where|partition)|(?:nan)?arg(?:max|min)|lexsort|(?:flat|count_)?nonzero|bincount|histogram(?:2d|dd)?` +
	`|searchsorted|digitize|unravel_index|ravel_multi_index|unique_(?:all|counts|inverse)|factorize|get_indexer` +
	`|random\.(?:poisson|binomial|negative_binomial|multinomial|geometric|hypergeometric|logseries|zipf))\(` +
	`|\b(return_(?:counts|index|inverse)) *= *True|\b((?:np|numpy)\.where)\((?:[^,()]|\([^()]*\))*\)`)

// narrowResultNote returns a warning of the first such call in the user's files, or "".
func narrowResultNote(files map[string]string) string {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(name) != ".py" {
			continue
		}
		text, _ := fileset.ReadSmall(files[name]) // writing the archive reports errors
		number := 0
		for line := range bytes.Lines(text) {
			number++
			if m := narrowCall.FindStringSubmatch(string(line)); m != nil {
				return fmt.Sprintf("%s:%d: numpy's positions and counts, as from %s, have 32 bits here, so results above 2,147,483,647 are wrong "+
					"without an error: use astype(int) before you multiply or add them", name, number, strings.Join(m[1:], ""))
			}
		}
	}
	return ""
}
