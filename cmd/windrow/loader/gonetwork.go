package loader

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// goPackage is a package that a Go module links, as go list describes it.
type goPackage struct {
	ImportPath, Dir, Name string
	Standard              bool
	GoFiles, Imports      []string
	Module                struct{ Main bool }
}

func (p *goPackage) isSDK() bool { return strings.HasPrefix(p.ImportPath, guestPackage) }

type goPackages []goPackage

func decodeGoPackages(text string) (goPackages, error) {
	var all goPackages
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var p goPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

func (all goPackages) has(path string) bool {
	return slices.ContainsFunc(all, func(p goPackage) bool { return p.ImportPath == path })
}

// writeHTTPOverlay returns a file for go build -overlay that adds an import of nethttp to the main package. It also
// adds one to the module's packages that use net/http, whose initializers could otherwise run first.
func (all goPackages) writeHTTPOverlay(dir string) (string, error) {
	added := map[string]string{}
	for _, p := range all {
		usesHTTP := p.Module.Main && !p.isSDK() && slices.Contains(p.Imports, "net/http")
		if p.Name != "main" && !usesHTTP {
			continue
		}
		source := filepath.Join(dir, "nethttp-"+p.Name+".txt")
		if err := os.WriteFile(source, fmt.Appendf(nil, "package %s\n\nimport _ %q\n", p.Name, guestPackage+"/nethttp"), 0o600); err != nil {
			return "", err
		}
		added[filepath.Join(p.Dir, "windrow_nethttp.go")] = source
	}
	overlay := filepath.Join(dir, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": added})
	return overlay, errors.Join(err, os.WriteFile(overlay, text, 0o600))
}

var (
	ownDialer = regexp.MustCompile(`\b(net|tls|smtp|textproto|rpc)\.Dial|\bsmtp\.SendMail\(|` +
		`\b(http\.Transport|net\.Resolver)\{|\b(new\(|var \w+ )(http\.Transport|net\.Resolver)\b`)
	// Go allows no overlay in a dependency, which can therefore copy or replace the transport before nethttp connects it.
	earlyTransport = regexp.MustCompile(`\bhttp\.DefaultTransport(\.\(| = )`)
)

// warnOfDialers names the packages that may dial past the task's connections. At run time, that cannot be noticed for an IP address.
func (all goPackages) warnOfDialers(w io.Writer) {
	var names []string
	for _, p := range all {
		dials := func(file string) bool {
			text, _ := os.ReadFile(filepath.Join(p.Dir, file)) // the compiler reports a missing file
			return ownDialer.Match(text) || !p.Module.Main && earlyTransport.Match(text)
		}
		if !p.Standard && !p.isSDK() && slices.ContainsFunc(p.GoFiles, dials) {
			names = append(names, p.ImportPath)
		}
	}
	switch {
	case !all.has(guestPackage) && (len(names) > 0 || all.has("net/http")):
		fmt.Fprintln(w, "warning: without the Go SDK, a module has no network, and every server will seem to be down")
	case len(names) > 0:
		fmt.Fprintf(w, "warning: %s can open connections directly: make sure to pass ctx.DialContext, or every server will seem to be down\n",
			strings.Join(names, ", "))
	}
}
