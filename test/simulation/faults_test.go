package simulation

import (
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// fault harms a machine for some time, and returns when it has ended.
type fault struct {
	name    string
	workers bool // whether it also hits worker nodes
	cause   func(w *world, m *machine, r *rand.Rand, length time.Duration)
}

var faults = []fault{
	{"partition", true, func(w *world, m *machine, _ *rand.Rand, length time.Duration) {
		w.cutFor(length, w.links(m, true, true)...)
	}},
	{"cannot send", true, func(w *world, m *machine, _ *rand.Rand, length time.Duration) {
		w.cutFor(length, w.links(m, true, false)...)
	}},
	{"cannot receive", true, func(w *world, m *machine, _ *rand.Rand, length time.Duration) {
		w.cutFor(length, w.links(m, false, true)...)
	}},
	{"cut link", true, func(w *world, m *machine, r *rand.Rand, length time.Duration) {
		other := w.machines[r.IntN(len(w.machines))]
		w.cutFor(length, link{m.name, other.name}, link{other.name, m.name})
	}},
	{"kill", true, func(_ *world, m *machine, _ *rand.Rand, length time.Duration) {
		m.owned(func() { m.kill(); pause(length); m.start() })
	}},
	{"power off", true, func(w *world, m *machine, _ *rand.Rand, length time.Duration) {
		w.powerOff(m, func() { pause(length) })
	}},
	{"kill all servers", false, killServers},
	{"restart", true, func(w *world, m *machine, _ *rand.Rand, length time.Duration) {
		m.owned(func() {
			if err := m.stop(); err != nil { // other faults can keep it from handing over its work
				w.log.note("%s has stopped with an error: %v", m.name, err)
			}
			pause(length / 4)
			m.start()
		})
	}},
	{"low disk", true, func(_ *world, m *machine, _ *rand.Rand, length time.Duration) {
		m.owned(func() { m.diskFull.Store(true); pause(length / 2); m.diskFull.Store(false) })
	}},
	{"full disk", false, func(_ *world, m *machine, _ *rand.Rand, length time.Duration) {
		m.owned(func() { m.writesFail.Store(true); pause(length / 4); m.writesFail.Store(false) })
	}},
	{"replace disk", true, replaceDisk},
	{"move one clock", false, func(_ *world, m *machine, r *rand.Rand, length time.Duration) {
		by := int64(between(r, -time.Hour, time.Hour))
		m.wallAhead.Add(by)
		pause(length)
		m.wallAhead.Add(-by)
	}},
	{"move all clocks", false, func(w *world, _ *machine, r *rand.Rand, _ time.Duration) {
		by := int64(between(r, -10*time.Second, 30*time.Second))
		for _, m := range w.machines {
			m.wallAhead.Add(by)
			pause(between(r, 0, time.Second))
		}
	}},
	{"transfer leadership", false, func(w *world, m *machine, r *rand.Rand, _ time.Duration) {
		w.newClient(r).once(request{method: "POST", path: "/v1/cluster/transfer", body: wire.Transfer{To: m.name}, mayFail: true})
	}},
}

// causeFaults causes one fault after the other until the end.
func (w *world) causeFaults(r *rand.Rand, kinds []fault) {
	for pause(between(r, 0, 6*time.Second)); !w.ending(); pause(between(r, 0, 6*time.Second)) {
		f := kinds[r.IntN(len(kinds))]
		m := w.servers()[r.IntN(3)]
		switch leader := w.leader(); {
		case f.workers && r.IntN(3) == 0:
			m = w.machines[3+r.IntN(2)]
		case leader != nil && r.IntN(2) == 0:
			m = leader
		}
		length := between(r, 0, 9*time.Second)
		w.log.note("%s starts on %s", f.name, m.name)
		f.cause(w, m, r, length)
		w.log.note("%s ends on %s", f.name, m.name)
		w.count("faults")
	}
}

func (m *machine) owned(f func()) {
	m.owner <- struct{}{}
	defer func() { <-m.owner }()
	f()
}

// links returns the links from a machine to the others, and those to it.
func (w *world) links(m *machine, from, to bool) (links []link) {
	for _, other := range w.machines {
		if from && other != m {
			links = append(links, link{m.name, other.name})
		}
		if to && other != m {
			links = append(links, link{other.name, m.name})
		}
	}
	return links
}

func (w *world) cutFor(length time.Duration, links ...link) {
	repair := w.net.cut(links...)
	pause(length)
	repair()
}

// powerOff kills a machine so that nobody sees its connections close. It starts again when meanwhile returns.
func (w *world) powerOff(m *machine, meanwhile func()) {
	m.owned(func() {
		repair := w.net.cut(w.links(m, true, true)...)
		m.kill()
		m.boots++
		meanwhile()
		repair()
		m.start()
	})
}

// loseWorker lets a worker vanish that the leader still sends tasks to. Unlike after other faults, they must
// finish without its return.
func (w *world) loseWorker(c *client) {
	w.faultsOver.Store(time.Now().UnixNano())
	lost := w.machines[3+c.random.IntN(2)]
	w.log.note("%s is lost", lost.name)
	w.powerOff(lost, func() {
		var tasks sync.WaitGroup
		for range 12 {
			tasks.Go(w.newClient(w.source(c.random.Uint64())).submitTask)
		}
		tasks.Wait()
	})
}

func killServers(w *world, _ *machine, r *rand.Rand, length time.Duration) {
	var all sync.WaitGroup
	for _, m := range w.servers() {
		down := between(r, 0, length)
		all.Go(func() { m.owned(func() { m.kill(); pause(down); m.start() }) })
	}
	all.Wait()
}

// replaceDisk starts a machine with an empty disk. As docs/guides/cluster.md demands, it replaces that of a
// server only while all servers have all data.
func replaceDisk(w *world, m *machine, _ *rand.Rand, length time.Duration) {
	m.owned(func() {
		select {
		case w.replacing <- struct{}{}:
			defer func() { <-w.replacing }()
		default:
			return
		}
		if w.allReady() != nil {
			return
		}
		m.kill()
		m.boots++
		must(os.RemoveAll(m.dataDir))
		pause(length)
		m.start()
		w.count("replaced disks")
	})
}
