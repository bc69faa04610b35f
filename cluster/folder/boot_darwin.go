package folder

import "golang.org/x/sys/unix"

// bootID returns the random id that the kernel chose at its start, or "".
func bootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}
