package main

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/internal/secretfile"
)

func tlsRotate(a *app) *cobra.Command {
	var (
		dir    string
		finish bool
	)
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the certificate authority",
		Long: `Replace the certificate authority while the cluster runs. Nodes use new files without a
restart. Use the folder in which windrow cluster init or windrow cluster tls init has created the
authority: all steps need the same --dir.

1. Run this command. ca.pem then contains the new and the old authority. Copy it to all
   nodes and clients.
2. Run windrow cluster init or windrow cluster tls init again, with all nodes. Copy their new
   certificates.
3. Run this command with --finish. ca.pem then contains only the new authority. Copy it to
   all nodes and clients.

The old certificates are valid until the third step. --finish refuses to continue while the
folder contains certificates of the old authority.`,
		Example: "  windrow cluster tls rotate --dir windrow-cluster\n  windrow cluster init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3\n" +
			"  windrow cluster tls rotate --dir " +
			"windrow-cluster --finish",
		Args: want(0, 0),
		RunE: func(*cobra.Command, []string) error {
			path := filepath.Join(dir, caCertName)
			text, err := os.ReadFile(path)
			if errors.Is(err, fs.ErrNotExist) {
				return usagef("there is no %s: use --dir with the folder in which you have created the authority, such as windrow-cluster", path)
			}
			if err != nil {
				return err
			}
			first, rest := pem.Decode(text)
			next, _ := pem.Decode(rest)
			switch {
			case first == nil:
				return usagef("%s is not a PEM file", path)
			case finish && next == nil:
				return usagef("%s contains only one authority: run windrow cluster tls rotate first", path)
			case finish:
				if err := checkRenewed(dir, next.Bytes); err != nil {
					return err
				}
				if err := writeAuthorities(dir, pem.EncodeToMemory(first)); err != nil {
					return err
				}
				return a.say(map[string]string{"file": path}, "%s contains only the new authority: copy it to all nodes and clients", path)
			case next != nil:
				return usagef("%s already contains a new and an old authority: run %s with all nodes, copy their certificates, "+
					"and run windrow cluster tls rotate --finish", path,
					renewWith(dir))
			}
			if err := replaceAuthority(dir, text, a.certificateTime()); err != nil {
				return err
			}
			return a.say(map[string]string{"file": path}, "%s contains the new and the old authority: copy it to all nodes and clients. Then run %s with all nodes",
				path, renewWith(dir))
		},
	}
	cmd.Flags().StringVar(&dir, "dir", ".", "`FOLDER` with the authority")
	cmd.Flags().BoolVar(&finish, "finish", false, "remove the old authority, after all nodes have new certificates")
	return cmd
}

// renewWith returns the command that renews the certificates in a folder.
func renewWith(dir string) string {
	command := "windrow cluster tls init"
	if _, err := os.Stat(filepath.Join(dir, adminTokenName)); err == nil {
		command = "windrow cluster init"
	}
	return command + " --dir " + dir
}

// checkRenewed refuses to continue while nodes have certificates of the old authority. They are in
// the folder of windrow cluster tls init, or in those that windrow cluster init writes for each node.
func checkRenewed(dir string, authority []byte) error {
	old, err := x509.ParseCertificate(authority)
	if err != nil {
		return fmt.Errorf("read %s: %w", caCertName, err)
	}
	for _, pattern := range []string{"*.pem", "*/node.pem"} {
		files, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil {
			return err
		}
		for _, name := range files {
			path := filepath.Join(dir, name)
			der, err := readPEM(path)
			if err != nil {
				return err
			}
			cert, err := x509.ParseCertificate(der)
			if err != nil || cert.IsCA || cert.CheckSignatureFrom(old) != nil {
				continue // the folder can contain other files
			}
			return usagef("%s is a certificate of the old authority: run %s with all nodes, and copy their new certificates. "+
				"If the node no longer exists, delete the file", path, renewWith(dir))
		}
	}
	return nil
}

// replaceAuthority creates a new authority, and puts its certificate above the old ones.
func replaceAuthority(dir string, old []byte, from time.Time) error {
	temporary, err := os.MkdirTemp(dir, "rotate-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(temporary) }()
	if err := (&authority{dir: temporary}).create(from); err != nil {
		return err
	}
	created, err := os.ReadFile(filepath.Join(temporary, caCertName))
	if err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(temporary, caKeyName), filepath.Join(dir, caKeyName)); err != nil {
		return err
	}
	return writeAuthorities(dir, append(created, old...))
}

// writeAuthorities replaces ca.pem, also in the folders that windrow cluster init writes for each
// node.
func writeAuthorities(dir string, text []byte) error {
	copies, err := fs.Glob(os.DirFS(dir), "*/"+caCertName)
	if err != nil {
		return err
	}
	for _, name := range copies {
		path := filepath.Join(dir, name)
		if err := errors.Join(secretfile.Replace(path, string(text)), os.Chmod(path, 0o640)); err != nil {
			return err
		}
	}
	return writeCertificates(filepath.Join(dir, caCertName), text)
}

// writeCertificates replaces a file with certificates, which are public.
func writeCertificates(path string, text []byte) error {
	if err := secretfile.Replace(path, string(text)); err != nil {
		return err
	}
	return os.Chmod(path, 0o644)
}
