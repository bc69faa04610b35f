// Package jsbundle turns a TypeScript or JavaScript file and all that it imports into one ES module, with esbuild.
package jsbundle

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// Bundle is a module that imports only "windrow" and the modules of Node.js.
type Bundle struct {
	Code []byte
	// Lines maps positions in Code to the original files; see lineTable.
	Lines []byte
	// Inputs lists the files that it was made from, relative to the root and with links resolved.
	Inputs []string
}

// provided matches the imports that the sandbox resolves. It also decides which of these modules work.
const provided = `^(windrow|node:.*|(assert|async_hooks|buffer|child_process|cluster|console|constants|crypto|dgram|diagnostics_channel|` +
	`dns|domain|events|fs|http|http2|https|inspector|module|net|os|path|perf_hooks|process|punycode|querystring|readline|repl|stream|` +
	`string_decoder|timers|tls|tty|url|util|v8|vm|worker_threads|zlib)(/(promises|posix|win32|strict|types|web|consumers))?)$`

// Build bundles the file entry, which is relative to the absolute path root. It runs none of the project's code.
// After an error, Inputs lists the files that have errors.
func Build(root, entry string) (Bundle, error) {
	result := api.Build(api.BuildOptions{
		AbsWorkingDir: root,
		EntryPoints:   []string{"./" + entry},
		Outfile:       "windrow.bundle.mjs", // is not written
		Bundle:        true,
		Format:        api.FormatESModule,
		Target:        api.ES2023,
		// Builds for browsers and workers use fetch and Web Crypto. Those for Node.js tend to need node:fs.
		Platform:   api.PlatformBrowser,
		Conditions: []string{"worker", "module"},
		// For browsers, esbuild would replace this variable with a constant.
		Define: map[string]string{"process.env.NODE_ENV": "process.env.NODE_ENV"},
		// The name of an error's class is the type that retry policies match.
		KeepNames: true,
		// Importing a file registers its tasks, even if package.json claims that it has no side effects.
		IgnoreAnnotations: true,
		Sourcemap:         api.SourceMapExternal,
		SourcesContent:    api.SourcesContentExclude,
		Metafile:          true,
		Plugins: []api.Plugin{
			{Name: "windrow", Setup: keepProvided}, {Name: "node", Setup: preferNodeEntries}, {Name: "aws", Setup: preferNodeInAWS},
			{Name: "aws-streams", Setup: streamBodiesInAWS},
		},
	})
	if len(result.Errors) > 0 {
		return failure(result.Errors)
	}
	var meta struct{ Inputs map[string]struct{} }
	if err := json.Unmarshal([]byte(result.Metafile), &meta); err != nil {
		return Bundle{}, err
	}
	b := Bundle{Inputs: slices.Sorted(maps.Keys(meta.Inputs))}
	for i, name := range b.Inputs {
		b.Inputs[i], _, _ = strings.Cut(name, " with {") // import attributes
	}
	b.Inputs = slices.DeleteFunc(b.Inputs, func(name string) bool { return strings.HasPrefix(name, "(disabled):") })
	var err error
	for _, file := range result.OutputFiles {
		switch filepath.Base(file.Path) {
		case "windrow.bundle.mjs":
			b.Code = file.Contents
		case "windrow.bundle.mjs.map":
			b.Lines, err = lineTable(file.Contents)
		}
	}
	return b, err
}

func keepProvided(build api.PluginBuild) {
	build.OnResolve(api.OnResolveOptions{Filter: provided}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
		return api.OnResolveResult{Path: args.Path, External: true}, nil
	})
}

// nodeEntries has the files for Node.js of packages whose builds for browsers give other results without an error.
// For example, form-data would send a Buffer as text.
var nodeEntries = map[string]string{"axios": "dist/node/axios.cjs", "form-data": "lib/form_data.js", "node-fetch": "lib/index.js"}

func preferNodeEntries(build api.PluginBuild) {
	for name, entry := range nodeEntries {
		build.OnResolve(api.OnResolveOptions{Filter: "^" + name + "$"}, func(args api.OnResolveArgs) (api.OnResolveResult, error) {
			manifest := build.Resolve(name+"/package.json", api.ResolveOptions{ResolveDir: args.ResolveDir, Kind: args.Kind}).Path
			file := filepath.Join(filepath.Dir(manifest), entry)
			if _, err := os.Stat(file); manifest != "" && err == nil {
				return api.OnResolveResult{Path: file}, nil
			}
			return api.OnResolveResult{}, nil // esbuild resolves a version with other files
		})
	}
}

// preferNodeInAWS gives the AWS SDK two parts that it uses in Node.js. For browsers, its XML parser needs a DOM, and
// its checksums are computed in JavaScript, which is slow.
func preferNodeInAWS(build api.PluginBuild) {
	const parts = `(@aws-sdk/xml-builder/.*/xml-parser|@smithy/core/.*/checksum/index)\.browser\.js$`
	build.OnLoad(api.OnLoadOptions{Filter: parts}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
		code, err := os.ReadFile(strings.TrimSuffix(args.Path, ".browser.js") + ".js")
		return api.OnLoadResult{Contents: new(string(code))}, err
	})
}

// streamBodiesInAWS lets the AWS SDK upload a stream of Node.js. For browsers, it expects a web stream, and sets a
// header that browsers drop and our fetch rejects. With a version that has other code, such an upload throws.
func streamBodiesInAWS(build api.PluginBuild) {
	const parts = `(@smithy/.*/getAwsChunkedEncodingStream\.browser|@aws-sdk/.*/flexibleChecksumsMiddleware)\.js$`
	edits := strings.NewReplacer(
		"readableStream.getReader()", "ReadableStream.from(readableStream).getReader()",
		`"transfer-encoding": "chunked",`, "",
	)
	build.OnLoad(api.OnLoadOptions{Filter: parts}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
		code, err := os.ReadFile(args.Path)
		return api.OnLoadResult{Contents: new(edits.Replace(string(code)))}, err
	})
}

const maxErrors = 10

func failure(messages []api.Message) (Bundle, error) {
	var b Bundle
	var lines []string
	for _, m := range messages[:min(len(messages), maxErrors)] {
		text := m.Text
		if name, ok := strings.CutPrefix(text, `Could not resolve "`); ok && !strings.HasPrefix(name, ".") {
			text += ": install its package with npm install"
		}
		if at := m.Location; at != nil {
			text = fmt.Sprintf("%s:%d: %s", at.File, at.Line, text)
			b.Inputs = append(b.Inputs, at.File)
		}
		lines = append(lines, text)
	}
	return b, errors.New(strings.Join(lines, "\n"))
}
