package submit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// scope says where the names of tasks and workflows are looked up.
type scope struct {
	namespace string
	// upload is a module that is being uploaded, with its workflows. They are found
	// before those in the cluster. It is nil outside of uploads.
	upload *Module
	// wasAccepted is set if the definitions have been stored before, perhaps by a release with fewer checks.
	wasAccepted bool
	// once is set if the calls run once, so that clients can choose the ids of their tasks.
	once bool
	// versions has the modules of the run that makes the calls. They come before the newest.
	versions command.Versions
	// inherited is shared by all submissions of a request. If it is nil, each has its own.
	inherited *inheritance
}

// inheritance limits what calls get from elsewhere: labels of a canvas, and defaults. Without it, a
// small request with many calls would multiply these.
type inheritance struct{ bytes int }

// The calls of a request can inherit inheritedEach bytes on average, and maxInherited more.
const (
	inheritedEach = 512
	maxInherited  = 16 << 20
)

func (i *inheritance) add(bytes int) error {
	i.bytes += bytes
	if i.bytes > maxInherited {
		return refusal.New(wire.CodeTooLarge, "labels and defaults add more than %d MiB to the calls: use smaller ones, or fewer calls", maxInherited>>20)
	}
	return nil
}

// submission collects checked calls and their distinct specs for commands.
type submission struct {
	scope
	submitter *Submitter
	first     queue.ID // of the calls, which count up from it
	clients   []*queue.ClientID
	unnamed   bool // some calls have no id from the client
	calls     command.Calls
	files     fileClaims
	// partialArguments is set if some calls also receive results or items.
	partialArguments bool

	// specs finds specs by their encoding, once there are several calls.
	specs   map[string]uint32
	last    []byte // encoding of the last call's spec
	lastAt  uint32
	scratch []byte

	// task and version are those of the last call. defaults and route are what its module
	// and the namespace's task routes set for it.
	task     string
	version  int
	found    taskName
	defaults *taskDefaults
	route    *taskDefaults

	// trace is the place of the request in a trace, which its tasks continue. It is zero for the
	// tasks of runs, since the run carries it.
	trace tracing.Context

	// ttlQueue is the queue of the last call, and ttl its result_ttl.
	ttlQueue string
	ttl      *wire.Duration
}

func (s *Submitter) newSubmission(in scope) *submission {
	if in.inherited == nil {
		in.inherited = &inheritance{}
	}
	return &submission{scope: in, submitter: s, first: NewID(), files: fileClaims{submitter: s, namespace: in.namespace}}
}

// add checks a call and appends it. Nothing of it aliases the body it was read from.
func (b *submission) add(ctx context.Context, c *wire.Call) error {
	call, err := b.resolve(ctx, c, argsComplete)
	if err != nil {
		return err
	}
	b.append(call)
	return nil
}

func (b *submission) append(call command.Call) {
	call.ID = b.first.Plus(uint32(len(b.calls.List)))
	b.calls.List = append(b.calls.List, call)
}

// argsKnown says how much of a task's arguments its call contains.
type argsKnown uint8

const (
	argsComplete   argsKnown = iota
	argsPartial              // a result is added to the arguments
	argsFromResult           // a result is the input
)

// resolve checks a call and returns everything of it except its id. The spec is added to
// those of the submission.
func (b *submission) resolve(ctx context.Context, c *wire.Call, known argsKnown) (command.Call, error) {
	client, err := b.clientID(c)
	if err != nil {
		return command.Call{}, err
	}
	own := inheritedEach
	if b.once { // otherwise the call has the defaults of its workflow
		own += min(len(c.Args)+len(c.Kwargs)+len(c.Input), queue.MaxInline) + len(c.Headers)
	}
	overrides, err := b.applyDefaults(ctx, c, known == argsComplete)
	if err != nil {
		return command.Call{}, err
	}
	limits := &b.submitter.limits
	spec, err := specOf(b.namespace, b.found, c, limits)
	if err != nil {
		return command.Call{}, err
	}
	spec.Version, spec.VersionNamed = b.found.version, c.Version != 0
	b.partialArguments = b.partialArguments || known != argsComplete
	call, err := callOf(c)
	if err != nil {
		return call, err
	}
	stdin := ""
	if known == argsFromResult { // stdin needs a string as input, which shows only later
		stdin, c.Stdin = c.Stdin, ""
	}
	p, err := payloadOf(c, b.defaults, limits)
	if err != nil {
		return call, err
	}
	if err := b.checkCommandOptions(c, &p); err != nil {
		return call, err
	}
	p.Overrides = overrides
	p.Raw, p.Bytes = p.Raw || stdin == "raw", p.Bytes || stdin == "base64"
	if !b.trace.IsZero() {
		p.Headers = b.trace.Continue(p.Headers)
	}
	call.Blobs, err = b.storeBlobs(ctx, c, &p)
	if err != nil {
		return call, err
	}
	own += 2 * len(p.Files) // they are never inherited, and the call also lists their digests
	specs := len(b.calls.Specs)
	call.Spec = b.addSpec(&spec)
	if len(b.calls.Specs) > specs {
		own -= len(b.last)
	}
	call.Payload = encodePayload(&p)
	call.Client = client
	if client == nil {
		b.unnamed = true
	} else {
		b.clients = append(b.clients, client)
	}
	return call, b.inherited.add(callSize(&call) - own)
}

func encodePayload(p *queue.Payload) []byte {
	return p.Append(make([]byte, 0, 16+len(p.Args)+len(p.Kwargs)+len(p.Input)+len(p.Blob)+len(p.Labels)+len(p.Headers)))
}

// applyDefaults fills in a call's options: first from the task's defaults, then from the task
// routes, then from the queue. If complete is set, it checks the arguments against the task's
// schema. It returns the options that the call overrides.
func (b *submission) applyDefaults(ctx context.Context, c *wire.Call, complete bool) (overrides []string, err error) {
	if c.Task == ConnectionTest && !SenderOf(ctx).TestsConnections {
		return nil, refusal.New(wire.CodeForbidden, "%s cannot be called directly: use windrow connection test", c.Task)
	}
	if name, ok := strings.CutPrefix(c.Task, queue.Builtin+"."); ok {
		if known, err := b.submitter.builtin(ctx, name); err != nil || !known {
			b.task, b.found = "", taskName{module: queue.Builtin, task: name}
			return nil, err // the node of a workflow has neither a module nor arguments
		}
	}
	if c.Task == "" || c.Task != b.task || c.Version != b.version {
		if err := b.find(ctx, c); err != nil {
			return nil, err
		}
	}
	mixesInputs := c.Input != nil && (c.Args != nil || c.Kwargs != nil) // payloadOf rejects this
	if b.defaults != nil && complete && !mixesInputs {
		if err := b.submitter.checkArguments(ctx, b.defaults, c); err != nil {
			return nil, err
		}
	}
	overrides = c.Overrides(b.defaults.options())
	b.defaults.apply(c)
	b.route.apply(c)
	if c.ResultTTL == nil {
		c.ResultTTL = b.queueTTL(cmp.Or(c.Queue, queue.DefaultQueue))
	}
	return overrides, nil
}

// find finds the task of a call, with what its module and the task routes set for it.
func (b *submission) find(ctx context.Context, c *wire.Call) error {
	b.task = ""
	found, err := b.submitter.findTask(ctx, b.scope, c.Task, uint32(c.Version))
	if err != nil {
		return err
	}
	if found.module == queue.Builtin && SenderOf(ctx).NoBuiltin && b.scope.upload == nil { // uploaded code could call it itself
		return refusal.New(wire.CodeForbidden,
			`calling the built-in task %s needs the right "configure": start a workflow that contains it, or use another token`, c.Task)
	}
	b.defaults, err = b.submitter.findTaskDefaults(b.scope, found.module, found.task, found.version)
	if err != nil {
		return err
	}
	b.route = b.submitter.routeOf(b.namespace, found)
	if err := cmp.Or(b.defaults.refusal(), b.route.refusal()); err != nil {
		return err
	}
	b.task, b.version, b.found = c.Task, c.Version, found
	return nil
}

// queueTTL returns how long a queue keeps finished tasks, or nil if it does not say.
func (b *submission) queueTTL(name string) *wire.Duration {
	if b.ttlQueue != name {
		b.ttlQueue, b.ttl = name, nil
		if ttl := b.submitter.QueueOptions(b.namespace, name).ResultTTL; ttl > 0 {
			b.ttl = &ttl
		}
	}
	return b.ttl
}

// storeBlobs returns the blobs of a call's files and arguments, once a majority of servers has them.
func (b *submission) storeBlobs(ctx context.Context, c *wire.Call, p *queue.Payload) ([]string, error) {
	files, err := b.files.claim(ctx, c.Files)
	if err != nil {
		return nil, err
	}
	arguments, err := b.storeLargeArguments(ctx, p)
	return append(arguments, files...), err
}

// storeLargeArguments moves an input or arguments that are too large for a command into a
// blob, and returns its digest.
func (b *submission) storeLargeArguments(ctx context.Context, p *queue.Payload) ([]string, error) {
	parts := p.ExtractLarge()
	if parts == nil {
		return nil, nil
	}
	uploads := b.submitter.UploadQuota
	if err := uploads.Admit(b.namespace, func() string { return digestOf(parts) }); err != nil {
		return nil, err
	}
	readers := make([]io.Reader, len(parts))
	for i, part := range parts {
		readers[i] = bytes.NewReader(part)
	}
	digest, size, err := b.submitter.cluster.Put(ctx, io.MultiReader(readers...), "")
	if err != nil {
		return nil, err
	}
	uploads.Add(b.namespace, digest, size)
	p.Blob = digest
	return []string{digest}, nil
}

// digestOf returns the digest of the blob that the parts make.
func digestOf(parts [][]byte) string {
	h := sha256.New()
	for _, p := range parts {
		h.Write(p)
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil))
}

// addSpec returns the index of a spec, which it appends if there is none like it.
func (b *submission) addSpec(s *queue.Spec) uint32 {
	n := uint32(len(b.calls.Specs))
	switch {
	case n == 0:
		b.calls.Specs = append(b.calls.Specs, *s)
		return 0
	case b.specs == nil:
		b.last = codec.Encode(&b.calls.Specs[0])
		b.specs = map[string]uint32{string(b.last): 0}
	}
	b.scratch = codec.Append(b.scratch[:0], s)
	if bytes.Equal(b.scratch, b.last) {
		return b.lastAt
	}
	at, ok := b.specs[string(b.scratch)]
	if !ok {
		at = n
		b.specs[string(b.scratch)] = at
		b.calls.Specs = append(b.calls.Specs, *s)
	}
	b.last, b.scratch, b.lastAt = b.scratch, b.last, at
	return at
}

// paced reports whether a call uses debounce or throttle.
func (b *submission) paced() bool {
	for i := range b.calls.List {
		if c := &b.calls.List[i]; c.Debounce.Key != "" || c.Throttle.Key != "" {
			return true
		}
	}
	return false
}

// clientID returns the id that a client chose for a call, or nil. It must be called before
// defaults are added to the call, because they can change until the call is repeated.
func (b *submission) clientID(c *wire.Call) (*queue.ClientID, error) {
	switch {
	case c.ID == "":
		return nil, nil
	case !b.once:
		return nil, fieldError("id", "not allowed here, because the call runs several times")
	case !queue.ValidClientID(c.ID):
		return nil, fieldError("id", "must have 1 to "+strconv.Itoa(queue.MaxClientID)+" printable ASCII characters, without /")
	}
	text, err := json.Marshal(c)
	if err != nil {
		return nil, fieldError("id", "cannot compare the call with earlier ones: "+err.Error())
	}
	sum := sha256.Sum256(text)
	return &queue.ClientID{Text: c.ID, Call: [16]byte(sum[:16])}, nil
}

// ReuseIDs passes the ids that the client chose on to the new tasks if the earlier ones have
// ended.
func (b *submission) ReuseIDs() {
	for _, c := range b.clients {
		c.Reuse = true
	}
}

// Earlier finds the tasks of a request that was sent before. Its result is nil if no task has
// one of the ids that the client chose. Otherwise, it has the id of each task whose call has an
// id. Earlier returns an error if the request is another one.
func (b *submission) Earlier() (ids []queue.ID, err error) {
	return b.submitter.earlier(b.namespace, b.clients, b.unnamed)
}

// EarlierCall does the same for the command of a single call.
func (s *Submitter) EarlierCall(c *command.Submit) (ids []queue.ID, err error) {
	if client := c.Calls.List[0].Client; client != nil {
		return s.earlier(c.Namespace, []*queue.ClientID{client}, false)
	}
	return nil, nil
}

func (s *Submitter) earlier(namespace string, clients []*queue.ClientID, unnamed bool) (ids []queue.ID, err error) {
	known := ""
	for _, c := range clients {
		v, ok, err := s.cluster.ClientTask(namespace, c.Text)
		switch {
		case err != nil:
			return nil, err
		case !ok || c.Reuse && v.State.Final():
			continue
		case v.Client.Call != c.Call:
			return nil, refusal.New(wire.CodeIdempotency, "the id %q belongs to another call: choose a new one", c.Text)
		}
		known = c.Text
		ids = append(ids, v.ID)
	}
	if ids != nil && (len(ids) != len(clients) || unnamed) {
		return nil, refusal.New(wire.CodeIdempotency,
			"a task with the id %q exists, but not for all calls of this request: choose new ids, and give every call one", known)
	}
	return ids, nil
}
