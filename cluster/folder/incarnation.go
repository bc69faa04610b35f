package folder

import (
	"crypto/rand"
	"encoding/hex"
)

// BootstrapServer is a server that waits for a cluster.
type BootstrapServer struct {
	ID          string `json:"id"`
	Addr        string `json:"addr"`
	Incarnation string `json:"nonce"` // of its data directory
}

// newIncarnation returns 64 random bits in hex.
func newIncarnation() string { return randomHex(8) }

// Incarnate gives the folder a new incarnation if its log is new or lost. If
// only the identity file was lost, the incarnation comes from the log.
func (f *Folder) Incarnate(hasLog bool, logged *string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.id
	switch {
	case hasLog: // the cluster that this server helped to create exists
		next.Founders = nil
		if logged != nil {
			next.Incarnation = *logged
		}
	case len(f.id.Founders) > 0: // restarted while the cluster is being created
	case f.id.Incarnation == "" || f.id.ClusterID != "":
		next.Incarnation = newIncarnation()
	}
	if next.Incarnation == f.id.Incarnation && len(next.Founders) == len(f.id.Founders) {
		return nil
	}
	return f.change(next)
}

// ForgetFounders ends the creation of the cluster, because the log exists now.
// If the log is lost later, the folder gets a new incarnation.
func (f *Folder) ForgetFounders() error { return f.SaveBootstrapServers(nil) }

// WasMember reports whether this server has joined a cluster, or has finished
// creating one.
func (f *Folder) WasMember() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.ClusterID != "" && len(f.id.Founders) == 0
}

// Incarnation returns the identifier of the folder's contents. An emptied
// folder gets a new one.
func (f *Folder) Incarnation() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.Incarnation
}

// BootstrapServers returns the set of servers with which this one creates a
// cluster.
func (f *Folder) BootstrapServers() []BootstrapServer {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.Founders
}

// SaveBootstrapServers stores the set of servers with which this one creates a
// cluster.
func (f *Folder) SaveBootstrapServers(set []BootstrapServer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.id
	next.Founders = set
	return f.change(next)
}

func randomHex(bytes int) string {
	b := make([]byte, bytes)
	_, _ = rand.Read(b) // cannot fail
	return hex.EncodeToString(b)
}
