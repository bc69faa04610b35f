package endpoint

import (
	"context"
	"io"
	"sync"
	"time"
)

// UploadSlots limits the number of simultaneous large uploads. One tenant can
// occupy all slots but one, so that its slow uploads do not block others.
type UploadSlots struct {
	all       chan struct{}
	perTenant int

	mu      sync.Mutex
	tenants map[string]*tenantSlots
}

// tenantSlots holds the slots of one tenant. It exists only while the tenant
// uploads or waits for a slot.
type tenantSlots struct {
	taken chan struct{}
	users int
}

// NewUploadSlots returns slots for limit concurrent uploads.
func NewUploadSlots(limit int) *UploadSlots {
	return &UploadSlots{all: make(chan struct{}, limit), perTenant: max(limit-1, 1), tenants: map[string]*tenantSlots{}}
}

// uploadSlot is a slot that was taken. Others can use it once the body is stored, but it counts
// for its tenant until the request ends. So an import that takes minutes delays only that tenant.
type uploadSlot struct{ stored, ended func() }

// take waits for a slot until ctx ends. ok reports whether it got one.
func (p *UploadSlots) take(ctx context.Context, tenant string) (slot uploadSlot, ok bool) {
	own := p.enter(tenant)
	select {
	case own.taken <- struct{}{}:
	case <-ctx.Done():
		p.leave(tenant, own)
		return slot, false
	}
	select {
	case p.all <- struct{}{}:
		stored := sync.OnceFunc(func() { <-p.all })
		return uploadSlot{stored, func() { stored(); <-own.taken; p.leave(tenant, own) }}, true
	case <-ctx.Done():
		<-own.taken
		p.leave(tenant, own)
		return slot, false
	}
}

func (p *UploadSlots) enter(tenant string) *tenantSlots {
	p.mu.Lock()
	defer p.mu.Unlock()
	own := p.tenants[tenant]
	if own == nil {
		own = &tenantSlots{taken: make(chan struct{}, p.perTenant)}
		p.tenants[tenant] = own
	}
	own.users++
	return own
}

func (p *UploadSlots) leave(tenant string, own *tenantSlots) {
	p.mu.Lock()
	defer p.mu.Unlock()
	own.users--
	if own.users == 0 {
		delete(p.tenants, tenant)
	}
}

// While the server waits for a large body, at least leastBytes must arrive in
// each leastTime.
const (
	leastBytes = 128 << 10
	leastTime  = 15 * time.Second
)

// minRateReader returns an error if a body arrives too slowly. It measures only
// the time in Read, because the client is not responsible for a busy server.
type minRateReader struct {
	in       io.Reader
	deadline func(time.Time) error // sets the read deadline of the connection
	end      time.Time             // deadline for the whole body
	came     int                   // bytes since the last check of the rate
	waited   time.Duration         // waiting time since then
}

func (req *Request) newMinRateReader(in io.Reader) io.Reader {
	return &minRateReader{in: in, deadline: req.HTTP.Context().SetReadDeadline, end: time.Now().Add(req.service.Timeouts.Body)}
}

// Read implements io.Reader.
func (p *minRateReader) Read(b []byte) (int, error) {
	begun := time.Now()
	limit := begun.Add(leastTime - p.waited)
	if limit.After(p.end) {
		limit = p.end
	}
	if err := p.deadline(limit); err != nil {
		return 0, err
	}
	n, err := p.in.Read(b)
	p.came += n
	p.waited += time.Since(begun)
	if p.came >= leastBytes {
		p.came, p.waited = 0, 0
	}
	return n, err
}
