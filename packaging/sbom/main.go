// Command sbom writes the software bill of materials of a program, in the format of
// CycloneDX, and the licenses of the Go modules and wheels in it. `make release` runs it in the root
// of the repository.
package main

import (
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

func main() {
	if err := run(os.Args[1:], os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "sbom:", err)
		os.Exit(1)
	}
}

func run(args []string, stderr io.Writer) error {
	flags := flag.NewFlagSet("sbom", flag.ContinueOnError)
	flags.SetOutput(stderr)
	version := flags.String("version", "", "version of the programs")
	bom := flags.String("o", "sbom.cdx.json", "`file` for the bill of materials")
	licenses := flags.String("licenses", "", "`folder` for the licenses of the Go modules and wheels")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() == 0 {
		return errors.New("name at least one program")
	}
	var parts []component
	for _, program := range flags.Args() {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			return fmt.Errorf("read %s: %w", program, err)
		}
		parts = append(parts, goModules(info)...)
	}
	embedded, err := embeddedParts(".")
	if err != nil {
		return err
	}
	parts = unique(append(parts, embedded...))
	if err := licenseModules(parts, *licenses); err != nil {
		return err
	}
	text, err := json.MarshalIndent(newDocument(*version, parts), "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(*bom, append(text, '\n'), 0o644); err != nil {
		return err
	}
	if *licenses == "" {
		return nil
	}
	return eachWheel(".", wheels, func(name, _ string, info fs.FS) error {
		return copyTexts(licensesIn(info), filepath.Join(*licenses, name))
	})
}
