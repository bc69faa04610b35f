package testservice

import "syscall"

// attributes makes the kernel end a server whose test process has died.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGQUIT}
}
