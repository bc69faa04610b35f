package flags

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

var update = flag.Bool("update", false, "write docs/configuration.md anew")

const referenceFile = "../../../docs/configuration.md"

// TestReferenceIsCurrent compares docs/configuration.md with the flags. To
// update the file, run go test ./cmd/node/flags -update.
func TestReferenceIsCurrent(t *testing.T) {
	if *update {
		if err := os.WriteFile(referenceFile, []byte(reference()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(referenceFile)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != reference() {
		t.Error("docs/configuration.md does not tell of the flags as they are; run: go test ./cmd/node/flags -update")
	}
}

// reference generates docs/configuration.md from the flags.
func reference() string {
	var b strings.Builder
	b.WriteString(`# Configuration of windrowd

` + "`windrowd`" + ` needs no configuration. Without options it starts a single node on ` + "`127.0.0.1:8080`" + `, which stores its
data in ` + "`./windrow-data`" + `. You can set each option in three ways:

` + "```sh" + `
windrowd --data-dir /var/lib/windrow
WINDROW_DATA_DIR=/var/lib/windrow windrowd
windrowd --config node.yaml
` + "```" + `

` + "```yaml" + `
# node.yaml
data_dir: /var/lib/windrow
http_addr: 10.0.0.1:8080
join: [10.0.0.1:8090, 10.0.0.2:8090, 10.0.0.3:8090]
` + "```" + `

Flags override variables, and variables override the file. Write durations as ` + "`30s`, `5m`, `24h`" + `, and sizes as
` + "`64MiB`" + ` or in bytes. Separate the values of a list by commas.

| Flag | Key in the file | Variable | Default | Meaning |
| --- | --- | --- | --- | --- |
`)
	New().VisitAll(func(f *pflag.Flag) {
		if slices.Contains([]string{"version", "health", "recover"}, f.Name) { // only on the command line
			return
		}
		key := strings.ReplaceAll(f.Name, "-", "_")
		def := f.DefValue
		if def == "" || def == "[]" {
			def = "–"
		} else {
			def = "`" + def + "`"
		}
		fmt.Fprintf(&b, "| `--%s` | `%s` | `WINDROW_%s` | %s | %s |\n", f.Name, key, strings.ToUpper(key), def, f.Usage)
	})
	b.WriteString(`
| Exit code | Meaning |
| --- | --- |
| 0 | stopped by SIGTERM or SIGINT |
| 1 | error |
| 2 | wrong option |
`)
	return b.String()
}
