package folder

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/durable"
)

// Folder is a node's data directory. It contains the node's identity, and this
// process holds its lock.
type Folder struct {
	dir    string
	lock   *os.File
	lockID string

	mu sync.Mutex
	id identity
}

// identity is stored in the folder and identifies the node and its cluster.
type identity struct {
	Format    int    `json:"format"`
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id,omitempty"` // hex; empty until the node belongs to a cluster
	// Incarnation identifies the contents of the folder.
	Incarnation string `json:"incarnation,omitempty"`
	// Founders is set while this server creates a cluster.
	Founders []BootstrapServer `json:"founders,omitempty"`
}

// format is the version of the layout of a data directory. It changes only if a program would misread the files of another one.
// Formats 1 and 2 belong to the development builds before version 0.1.0.
const format = 3

// DamagedAdvice tells the operator what to do about damaged files.
const DamagedAdvice = "empty the data directory and start the server again; it gets all data from the other servers. " +
	"For a single server, restore a backup"

const (
	identityName = "node.json"
	lockName     = "lock"
)

// nodeIDForm is compiled on first use, because sandbox processes never need it.
var nodeIDForm = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`) })

// ValidNodeID reports whether a text can be the id of a node.
func ValidNodeID(id string) bool { return nodeIDForm().MatchString(id) }

// Open locks a data directory and creates it if necessary. If nodeID is
// empty, it uses the stored id or creates one. The id of a folder never
// changes.
func Open(dir, nodeID string) (*Folder, error) {
	if nodeID != "" && !ValidNodeID(nodeID) {
		return nil, fmt.Errorf("invalid node id %q: use up to 63 letters, digits, '-', '_' and '.'", nodeID)
	}
	if err := checkFormat(dir); err != nil { // before the lock, which writes to the directory
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create data directory: %w", err)
	}
	lock, err := lockFolder(filepath.Join(dir, lockName))
	if err != nil {
		return nil, err
	}
	f := &Folder{dir: dir, lock: lock, lockID: cmp.Or(identifyLock(lock), randomHex(16))}
	if err := f.identify(nodeID); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// checkFormat refuses a data directory that this program would misread. It leaves a missing or unreadable identity to identify.
func checkFormat(dir string) error {
	var id identity
	text, _ := os.ReadFile(filepath.Join(dir, identityName))
	isReadable := json.Unmarshal(text, &id) == nil
	switch {
	case !isReadable, id.Format == format:
		return nil
	case id.Format == 1, id.Format == 2:
		return fmt.Errorf("data directory %s was written by a development build before version 0.1.0, and cannot be upgraded: "+
			"run that build, or use an empty data directory. Nothing was changed", dir)
	}
	return fmt.Errorf("data directory %s has format %d, but this program reads format %d: "+
		"run the program that wrote it, or use an empty data directory. Otherwise %s is damaged", dir, id.Format, format, identityName)
}

// lockFolder takes the folder's lock. The operating system releases it when the
// process ends for any reason.
func lockFolder(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	held, err := tryLock(f)
	// if the last process was killed right after a fork, its child holds the
	// lock until it calls exec
	for end := time.Now().Add(lingerLimit); err == nil && !held && !alive(holder(f)) && time.Now().Before(end); {
		<-time.After(5 * time.Millisecond)
		held, err = tryLock(f)
	}
	if err == nil && !held {
		err = fmt.Errorf("data directory in use by pid %s: %s", holder(f), filepath.Dir(name))
	}
	if err == nil {
		err = f.Truncate(0)
	}
	if err == nil {
		_, err = f.WriteAt(fmt.Appendf(nil, "%d\n", os.Getpid()), 0)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// lingerLimit is the time for which a lock may remain after the end of the
// process that took it.
const lingerLimit = 2 * time.Second

// holder returns the process id in a lock file.
func holder(f *os.File) string {
	pid := make([]byte, 16)
	n, _ := f.ReadAt(pid, 0)
	return strings.TrimSpace(string(pid[:n]))
}

// alive reports whether a process exists. It returns true if this cannot be
// determined.
func alive(pid string) bool {
	n, err := strconv.Atoi(pid)
	if err != nil {
		return true
	}
	p, err := os.FindProcess(n)
	if err != nil {
		return false
	}
	return !errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

func (f *Folder) identify(want string) error {
	b, err := os.ReadFile(f.Path(identityName))
	switch {
	case errors.Is(err, os.ErrNotExist):
		if want == "" {
			want = "node-" + randomHex(4)
		}
		f.id = identity{Format: format, NodeID: want, Incarnation: newIncarnation()}
		return f.save(f.id)
	case err != nil:
		return fmt.Errorf("read node identity: %w", err)
	}
	if err := json.Unmarshal(b, &f.id); err != nil {
		return fmt.Errorf("read node identity %s: %w: it is damaged. %s", f.Path(identityName), err, DamagedAdvice)
	}
	if want != "" && want != f.id.NodeID {
		return fmt.Errorf("data directory %s belongs to node %q, not %q", f.dir, f.id.NodeID, want)
	}
	return nil
}

func (f *Folder) save(id identity) error {
	b, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	if err := durable.WriteFile(f.Path(identityName), append(b, '\n')); err != nil {
		return fmt.Errorf("write node identity: %w", err)
	}
	return nil
}

// Path returns the path of a file in the folder.
func (f *Folder) Path(elem ...string) string {
	return filepath.Join(append([]string{f.dir}, elem...)...)
}

// NodeID returns the node's permanent id.
func (f *Folder) NodeID() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.NodeID
}

// LockID identifies the lock that this process holds: one file during one boot of one machine. Two running processes
// never have the same id, so it proves that an earlier process with this id has ended. A copy of the folder
// has another id. If the system cannot identify the lock, the id is random, and proves nothing.
func (f *Folder) LockID() string { return f.lockID }

// Cluster returns the id of the node's cluster, or zero if it has none.
func (f *Folder) Cluster() peer.ClusterID {
	f.mu.Lock()
	defer f.mu.Unlock()
	var id peer.ClusterID
	_, _ = hex.Decode(id[:], []byte(f.id.ClusterID)) // cannot fail: Adopt has written it
	return id
}

// Adopt makes the node a member of a cluster. This is permanent unless fresh is
// set.
func (f *Folder) Adopt(cluster peer.ClusterID, fresh bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	text := hex.EncodeToString(cluster[:])
	if f.id.ClusterID == text {
		return nil
	}
	if f.id.ClusterID != "" && !fresh {
		return fmt.Errorf("data directory %s belongs to cluster %s, not %s: use another data directory", f.dir, f.id.ClusterID, text)
	}
	next := f.id
	next.ClusterID = text
	return f.change(next)
}

// change stores a new identity. The caller holds f.mu.
func (f *Folder) change(next identity) error {
	if err := f.save(next); err != nil {
		return err
	}
	f.id = next
	return nil
}

// Close releases the folder's lock.
func (f *Folder) Close() error { return errors.Join(unlock(f.lock), f.lock.Close()) }
