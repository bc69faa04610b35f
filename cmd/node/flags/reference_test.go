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

var update = flag.Bool("update", false, "write docs/reference/configuration.md anew")

const referenceFile = "../../../docs/reference/configuration.md"

// TestReferenceIsCurrent compares docs/reference/configuration.md with the flags. To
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
		t.Error("docs/reference/configuration.md does not tell of the flags as they are; run: go test ./cmd/node/flags -update")
	}
}

// reference generates docs/reference/configuration.md from the flags.
func reference() string {
	var b strings.Builder
	b.WriteString(`# Configuring windrowd

` + "`windrowd`" + ` works without any configuration. By default, it starts a single node on ` + "`127.0.0.1:8080`" + ` and stores its
data in ` + "`./windrow-data`" + `. You can set any option with a flag, an environment variable or a YAML file:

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

Flags override environment variables, which override the file. Write durations like ` + "`30s`, `5m`, `24h`" + `, and sizes like
` + "`64MiB`" + ` or as a number of bytes. Separate list items with commas.

| Flag | Config key | Environment variable | Default | Description |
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
| 2 | invalid option |
`)
	return b.String()
}
