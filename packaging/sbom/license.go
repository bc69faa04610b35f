package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents|copyright)`)

var notAWord = regexp.MustCompile(`[^A-Za-z0-9]+`)

// licensePhrases recognizes licenses by a passage that no other has, in lower case and without punctuation. The keys are SPDX ids.
// A module with none of them fails the build of a release.
var licensePhrases = map[string]*regexp.Regexp{
	"Apache-2.0":    regexp.MustCompile(`apache license version 2 0`),
	"BSD-2-Clause":  regexp.MustCompile(`provided with the distribution this software is provided`),
	"BSD-3-Clause":  regexp.MustCompile(`be used to endorse or promote products derived from`),
	"ISC":           regexp.MustCompile(`distribute this software for any purpose with or without fee is hereby granted provided`),
	"MIT":           regexp.MustCompile(`permission is hereby granted free of charge to any person obtaining a copy of this software`),
	"MPL-2.0":       regexp.MustCompile(`mozilla public license (version|v) 2 0`),
	"GPL-2.0-only":  regexp.MustCompile(`gnu general public license version 2 june 1991`),
	"GPL-3.0-only":  regexp.MustCompile(`gnu general public license version 3 29 june 2007`),
	"LGPL-2.1-only": regexp.MustCompile(`gnu lesser general public license version 2 1 february 1999`),
	"LGPL-3.0-only": regexp.MustCompile(`gnu lesser general public license version 3 29 june 2007`),
	"AGPL-3.0-only": regexp.MustCompile(`gnu affero general public license version 3 19 november 2007`),
	"BUSL-1.1":      regexp.MustCompile(`business source license 1 1`),
}

// chosenLicenses has the license that Windrow uses where a module offers a choice with the GPL.
var chosenLicenses = map[string]string{"kernel.org/pub/linux/libs/security/libcap/psx": "BSD-3-Clause"}

// moduleFolders returns the folders of the Go modules among the parts, by purl.
func moduleFolders(parts []component) (map[string]string, error) {
	args := []string{"mod", "download", "-json"}
	for _, c := range parts {
		if strings.HasPrefix(c.PURL, goPrefix) && c.Name != "stdlib" {
			args = append(args, c.Name+"@"+c.Version)
		}
	}
	cmd := exec.Command("go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("find the Go modules: %w", err)
	}
	folders := map[string]string{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var module struct{ Path, Version, Dir string }
		if err := decoder.Decode(&module); errors.Is(err, io.EOF) {
			return folders, nil
		} else if err != nil {
			return nil, fmt.Errorf("read the list of Go modules: %w", err)
		}
		folders[library(goPrefix, module.Path, module.Version).PURL] = module.Dir
	}
}

// licenseModules sets the licenses of the Go modules among the parts. If folder is set, it also
// copies their texts there, as most licenses require for programs that contain the code.
func licenseModules(parts []component, folder string) error {
	folders, err := moduleFolders(parts)
	if err != nil {
		return err
	}
	for i, c := range parts {
		from, ok := folders[c.PURL]
		if !ok {
			continue
		}
		expression, err := identify(os.DirFS(from))
		if err == nil && folder != "" {
			err = copyTexts(os.DirFS(from), filepath.Join(folder, c.Name))
		}
		if err != nil {
			return fmt.Errorf("license of %s: %w", c.Name, err)
		}
		parts[i] = c.under(cmp.Or(chosenLicenses[c.Name], expression))
	}
	return nil
}

// licenseTexts returns the license files at the top of a folder, by name.
func licenseTexts(from fs.FS) (map[string][]byte, error) {
	files, err := fs.ReadDir(from, ".")
	if err != nil {
		return nil, err
	}
	texts := map[string][]byte{}
	for _, f := range files {
		if f.IsDir() || !licenseFile.MatchString(f.Name()) {
			continue
		}
		if texts[f.Name()], err = fs.ReadFile(from, f.Name()); err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// identify returns an expression with all licenses whose texts are in a folder. It cannot tell
// whether an author offers a choice, so it joins them with AND.
func identify(from fs.FS) (string, error) {
	texts, err := licenseTexts(from)
	if err != nil {
		return "", err
	}
	found := map[string]bool{}
	for _, text := range texts {
		words := strings.ToLower(string(notAWord.ReplaceAll(text, []byte(" "))))
		for id, phrase := range licensePhrases {
			if phrase.MatchString(words) {
				found[id] = true
			}
		}
	}
	if len(found) == 0 {
		return "", errors.New("found no known license: read it, and add it to licensePhrases if Windrow may use it")
	}
	return strings.Join(slices.Sorted(maps.Keys(found)), " AND "), nil
}

func copyTexts(from fs.FS, to string) error {
	texts, err := licenseTexts(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	for name, text := range texts {
		if err := os.WriteFile(filepath.Join(to, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
