package testservice

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// passwordHash is the output of "openssl passwd -5" for password.
const passwordHash = "$5$windrow$6BwOoczjt.2zoSeg2pi0kozsWkk6FCGKPUwAbVoYNq/" //nolint:gosec // of a server that only tests start

// SSH starts an OpenSSH server with SFTP. Its user's home is Dir, which contains the key pairs "host", "ed25519" and "rsa".
// The user can log in with the last two, or with the password.
func SSH(t testing.TB) *Server {
	t.Helper()
	program := find(t, "openssh-server", "sshd", "/usr/sbin")
	users := find(t, "libnss-wrapper", "libnss_wrapper.so", "/usr/lib/*") // gives the server a user that this machine does not have
	s := newServer(t)
	for name, kind := range map[string]string{"host": "ed25519", "ed25519": "ed25519", "rsa": "rsa"} {
		s.run("ssh-keygen", "-q", "-t", kind, "-N", "", "-f", name)
	}
	uid, gid := cmp.Or(os.Getuid(), nobody), cmp.Or(os.Getgid(), nobody)
	s.args = []string{
		"env", "LD_PRELOAD=" + users,
		"NSS_WRAPPER_PASSWD=" + s.write("passwd", fmt.Sprintf("%s:%s:%d:%d::%s:/bin/sh\n", s.Login, passwordHash, uid, gid, s.Dir)),
		"NSS_WRAPPER_GROUP=" + s.write("group", fmt.Sprintf("%s:x:%d:\n", s.Login, gid)),
		program, "-D", "-e", "-h", filepath.Join(s.Dir, "host"), "-f", s.write("sshd_config", "ListenAddress "+s.Addr()+"\n"+sshSettings),
	}
	s.ready = s.listens
	s.Start()
	return s
}

const sshSettings = `AuthorizedKeysFile ed25519.pub rsa.pub
MaxStartups 100
PidFile none
StrictModes no
Subsystem sftp internal-sftp
`
