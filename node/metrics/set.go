package metrics

import (
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	"github.com/windrow-dev/windrow/queue"
)

// Source provides the values of a server that are read on request.
type Source interface {
	// QueueSizes returns the queues of all namespaces, sorted by name.
	QueueSizes() []queue.QueueView
	// Webhooks returns the webhooks of all namespaces, sorted by name.
	Webhooks() []Webhook
	// Quotas returns the quotas of all namespaces, sorted by namespace.
	Quotas() []Quota
	Workers() []queue.WorkerView
	// Now returns the time of the state machine in nanoseconds since 1970.
	Now() int64
	Figures() Figures
}

// Webhook is the number of pending events of a webhook.
type Webhook struct {
	Namespace, Name string
	Pending         uint64
}

// Quota is the usage and the limit of a quota. A Limit of 0 means no limit.
type Quota struct {
	Namespace, Name string
	Used, Limit     int64
}

// Figures contains the values of the server itself.
type Figures struct {
	Leader                            bool
	Term, Committed, Applied, Durable uint64
	ProposalsQueued                   int
	Isolated                          int // number of isolated log entries
	Differences                       uint64
	HeapBytes, HeapLimit              int64 // a limit of 0 means none
	MissingKeys                       int   // number of keys for secrets
	BackupsFail                       bool
}

// NodeFigures contains the values that every node has.
type NodeFigures struct {
	FreeBytes, NeededBytes int64     // of the disk with the data folder
	MissingLayers          int       // number of missing sandbox layers
	CertificateExpiry      time.Time // zero without TLS
}

// Set contains the counters and the source of the other values.
type Set struct {
	registry *prometheus.Registry
	node     func() NodeFigures
	source   Source
	moves    *prometheus.CounterVec
	failures *prometheus.CounterVec
	repeats  *prometheus.CounterVec
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	attempts *prometheus.CounterVec
	delivery prometheus.Histogram
	panics   *prometheus.CounterVec
	spans    *prometheus.CounterVec
	byState  [256]prometheus.Counter // counters of moves by state, so that counting a transition is a simple addition; nil for undefined states
}

var _ prometheus.Collector = (*Set)(nil)

// New returns a set whose counters are 0. The source is nil on a worker node, which reports nothing about the cluster.
func New(node func() NodeFigures, source Source) *Set {
	s := &Set{registry: prometheus.NewRegistry(), node: node, source: source}
	s.moves = prometheus.NewCounterVec(prometheus.CounterOpts{Name: moves.Name, Help: moves.Help}, moves.Labels)
	s.failures = prometheus.NewCounterVec(prometheus.CounterOpts{Name: failures.Name, Help: failures.Help}, failures.Labels)
	s.repeats = prometheus.NewCounterVec(prometheus.CounterOpts{Name: repeats.Name, Help: repeats.Help}, repeats.Labels)
	for cause := queue.LossWorker; cause.String() != ""; cause++ {
		s.repeats.WithLabelValues(cause.String()) // starts at 0, so that the first repeat is an increase
	}
	s.requests = prometheus.NewCounterVec(prometheus.CounterOpts{Name: requests.Name, Help: requests.Help}, requests.Labels)
	s.seconds = prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: seconds.Name, Help: seconds.Help,
		Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}}, seconds.Labels)
	s.attempts = prometheus.NewCounterVec(prometheus.CounterOpts{Name: attempts.Name, Help: attempts.Help}, attempts.Labels)
	s.delivery = prometheus.NewHistogram(prometheus.HistogramOpts{Name: delivery.Name, Help: delivery.Help,
		Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 5, 30, 300, 3600, 6 * 3600, 24 * 3600}})
	s.panics = prometheus.NewCounterVec(prometheus.CounterOpts{Name: panics.Name, Help: panics.Help}, panics.Labels)
	s.spans = prometheus.NewCounterVec(prometheus.CounterOpts{Name: spans.Name, Help: spans.Help}, spans.Labels)
	for st := queue.Pending; st.String() != ""; st++ {
		s.byState[st] = s.moves.WithLabelValues(st.String())
	}
	if source != nil {
		s.registry.MustRegister(s.moves, s.failures, s.repeats, s.requests, s.seconds, s.attempts, s.delivery, s.panics)
	}
	s.registry.MustRegister(s.spans, s, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return s
}

// Moved counts a transition. err is the type of its error, or "".
func (s *Set) Moved(to queue.State, err string) {
	if c := s.byState[to]; c != nil {
		c.Inc()
	} else {
		s.moves.WithLabelValues("unknown").Inc()
	}
	if err != "" {
		s.failures.WithLabelValues(failureType(err)).Inc()
	}
}

// Repeated counts a task that was queued again after a lost attempt.
func (s *Set) Repeated(cause queue.Loss) { s.repeats.WithLabelValues(cause.String()).Inc() }

// known lists the error types that are counted under their own names.
var known = []string{
	queue.ErrCPUTimeout, queue.ErrCrashed, queue.ErrDependency, queue.ErrExitCode, queue.ErrExpired, queue.ErrExpression, queue.ErrFatal,
	queue.ErrInputDamaged, queue.ErrInputTooLarge, queue.ErrInvalidOutput, queue.ErrOutOfMemory, queue.ErrOutputTooLarge, queue.ErrRevoked,
	queue.ErrOutage, queue.ErrSoftTimeout, queue.ErrStackOverflow, queue.ErrTimeout, queue.ErrTrap, queue.ErrUnavailable, queue.ErrWorkerLost,
}

func failureType(name string) string {
	if slices.Contains(known, name) {
		return name
	}
	return "guest"
}

// Panicked counts a panic in an observer of the log.
func (s *Set) Panicked(observer string) { s.panics.WithLabelValues(observer).Inc() }

// SpansExported counts spans of traces.
func (s *Set) SpansExported(sent, dropped int) {
	s.spans.WithLabelValues("sent").Add(float64(sent))
	s.spans.WithLabelValues("dropped").Add(float64(dropped))
}

// Answered counts an HTTP response. route is the pattern of the route, not the
// path of the request.
func (s *Set) Answered(method, route string, code int, took time.Duration) {
	s.requests.WithLabelValues(method, route, strconv.Itoa(code)).Inc()
	s.seconds.WithLabelValues(method, route).Observe(took.Seconds())
}

// Delivered is the result of an attempt whose event the webhook's receiver
// accepted.
const Delivered = "delivered"

// Attempted counts an attempt to deliver an event of the given age.
func (s *Set) Attempted(result string, age time.Duration) {
	s.attempts.WithLabelValues(result).Inc()
	if result == Delivered {
		s.delivery.Observe(age.Seconds())
	}
}

// Write writes all metrics in the text format of Prometheus.
func (s *Set) Write(w io.Writer) error {
	families, err := s.registry.Gather()
	if err != nil {
		return err
	}
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(w, f); err != nil {
			return err
		}
	}
	return nil
}

// Describe implements prometheus.Collector.
func (s *Set) Describe(ch chan<- *prometheus.Desc) {
	for i := range List {
		if List[i].Kind == "gauge" {
			ch <- desc(&List[i])
		}
	}
}

func desc(m *Metric) *prometheus.Desc { return prometheus.NewDesc(m.Name, m.Help, m.Labels, nil) }

// Collect implements prometheus.Collector.
func (s *Set) Collect(ch chan<- prometheus.Metric) {
	gauge := func(m Metric, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(desc(&m), prometheus.GaugeValue, v, labels...)
	}
	own := s.node()
	gauge(free, float64(own.FreeBytes))
	gauge(needed, float64(own.NeededBytes))
	gauge(weak, float64(own.MissingLayers))
	if !own.CertificateExpiry.IsZero() {
		gauge(certificateExpiry, float64(own.CertificateExpiry.Unix()))
	}
	if s.source != nil {
		s.collectServer(gauge)
	}
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

func (s *Set) collectServer(gauge func(Metric, float64, ...string)) {
	s.collectQueues(gauge)
	s.collectWebhooks(gauge)
	s.collectQuotas(gauge)
	f := s.source.Figures()
	gauge(leader, oneIf(f.Leader))
	gauge(term, float64(f.Term))
	gauge(committed, float64(f.Committed))
	gauge(applied, float64(f.Applied))
	gauge(durable, float64(f.Durable))
	gauge(queued, float64(f.ProposalsQueued))
	gauge(isolated, float64(f.Isolated))
	gauge(differs, float64(f.Differences))
	gauge(missingKeys, float64(f.MissingKeys))
	gauge(backupsFail, oneIf(f.BackupsFail))
	gauge(heapUsed, float64(f.HeapBytes))
	if f.HeapLimit > 0 {
		gauge(heapLimit, float64(f.HeapLimit))
	}
	var ready, silent, all, held float64
	for _, w := range s.source.Workers() {
		if w.Silent {
			silent++
		} else {
			ready++
		}
		all += float64(w.Running)
		held += float64(w.Outstanding)
	}
	gauge(workers, ready, "ready")
	gauge(workers, silent, "silent")
	gauge(slots, all)
	gauge(taken, held)
}

func (s *Set) collectQueues(gauge func(Metric, float64, ...string)) {
	now := s.source.Now()
	report := func(q *queue.QueueView, namespace, name string) {
		gauge(pending, float64(q.Pending), namespace, name)
		gauge(scheduled, float64(q.Scheduled), namespace, name)
		gauge(running, float64(q.Running), namespace, name)
		gauge(dead, float64(q.Dead), namespace, name)
		age := 0.0
		if q.OldestReadyAt != 0 {
			age = float64(max(now-q.OldestReadyAt, 0)) / 1e9
		}
		gauge(oldest, age, namespace, name)
	}
	list := s.source.QueueSizes()
	for i := range list[:min(len(list), MaxNamed)] {
		report(&list[i], list[i].Namespace, list[i].Name)
	}
	if len(list) <= MaxNamed {
		return
	}
	var rest queue.QueueView
	for _, q := range list[MaxNamed:] {
		rest.Pending += q.Pending
		rest.Scheduled += q.Scheduled
		rest.Running += q.Running
		rest.Dead += q.Dead
		if rest.OldestReadyAt == 0 || q.OldestReadyAt != 0 && q.OldestReadyAt < rest.OldestReadyAt {
			rest.OldestReadyAt = q.OldestReadyAt
		}
	}
	report(&rest, "", "other")
}

func (s *Set) collectWebhooks(gauge func(Metric, float64, ...string)) {
	list := s.source.Webhooks()
	rest := 0.0
	for i, w := range list {
		if i < MaxNamed {
			gauge(undelivered, float64(w.Pending), w.Namespace, w.Name)
		} else {
			rest += float64(w.Pending)
		}
	}
	if len(list) > MaxNamed {
		gauge(undelivered, rest, "", "other")
	}
}

func (s *Set) collectQuotas(gauge func(Metric, float64, ...string)) {
	named, last := 0, ""
	rest := map[string]float64{}
	for i, q := range s.source.Quotas() {
		if i == 0 || q.Namespace != last {
			named, last = named+1, q.Namespace
		}
		if named > MaxNamed {
			rest[q.Name] += float64(q.Used)
			continue
		}
		gauge(quotaUsed, float64(q.Used), q.Namespace, q.Name)
		if q.Limit > 0 {
			gauge(quotaLimit, float64(q.Limit), q.Namespace, q.Name)
		}
	}
	for name, used := range rest {
		gauge(quotaUsed, used, "", name) // a namespace can itself have the name "other"
	}
}
