package main

import (
	"compress/gzip"
	"crypto/md5"  //nolint:gosec // scripts compare checksums with it
	"crypto/sha1" //nolint:gosec // as above
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"strings"
)

// zip is gzip, gunzip and zcat. It replaces each file, or with -c writes to stdout.
func zip(p *process) error {
	set := p.flags()
	unzip, toStdout, keep := set.BoolP("decompress", "d", p.name != "gzip", ""), set.BoolP("stdout", "c", p.name == "zcat", ""), set.BoolP("keep", "k", false, "")
	_ = set.BoolP("force", "f", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	for _, name := range p.files() {
		if name == "-" || *toStdout {
			if err := p.convert(name, *unzip, p.Stdout); err != nil {
				return err
			}
			continue
		}
		target := name + ".gz"
		if *unzip {
			if target = strings.TrimSuffix(name, ".gz"); target == name {
				return fmt.Errorf("%s: the name does not end with .gz", name)
			}
		}
		file, err := os.Create(p.use(accessReplace, target))
		if err != nil {
			return err
		}
		if err := errors.Join(p.convert(name, *unzip, file), file.Close()); err != nil {
			return err
		}
		if !*keep {
			if err := os.Remove(p.path(name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *process) convert(name string, unzip bool, out io.Writer) error {
	file, err := p.open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if !unzip {
		w := gzip.NewWriter(out)
		_, err := io.Copy(w, file)
		return errors.Join(err, w.Close())
	}
	r, err := gzip.NewReader(file)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	_, err = io.Copy(out, r) //nolint:gosec // the sandbox limits memory
	return err
}

// checksum is md5sum, sha1sum, sha256sum and sha512sum.
func checksum(p *process) error {
	create := map[string]func() hash.Hash{"md5sum": md5.New, "sha1sum": sha1.New, "sha256sum": sha256.New, "sha512sum": sha512.New}[p.name]
	for _, name := range p.files() {
		file, err := p.open(name)
		if err != nil {
			return err
		}
		sum := create()
		_, err = io.Copy(sum, file)
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
		if err := p.writeLine(fmt.Sprintf("%x  %s", sum.Sum(nil), name)); err != nil {
			return err
		}
	}
	return nil
}
