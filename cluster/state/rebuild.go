package state

// Rebuild recreates a machine's state after a panic of Apply or WriteChanges.
// Readers of the machine wait until End, so they see the state before or after
// the entry. Only the goroutine that calls Apply may use it.
type Rebuild struct{ m *Machine }

// Rebuild locks out all readers and returns the means to recreate the state.
func (m *Machine) Rebuild() Rebuild {
	if !m.applying { // otherwise Apply has left it locked
		m.mu.Lock()
		m.applying = true
	}
	return Rebuild{m}
}

// Load replaces the machine's state with the stored records.
func (b Rebuild) Load(scan Scan) error {
	b.m.reset(b.m.entry.Shard)
	return b.m.load(scan)
}

// Apply executes a log entry like Machine.ApplyWithout.
func (b Rebuild) Apply(index uint64, entry []byte, skip *Isolation) Applied {
	b.m.current = currentStep{}
	batch := b.m.decode(index, entry, skip)
	return b.m.apply(index, &batch, skip)
}

// WriteChanges writes all changes like Machine.WriteChanges.
func (b Rebuild) WriteChanges() {
	b.m.current = currentStep{kind: partWrite}
	b.m.writeChanges()
}

// writeWithinEntry writes all changes between two commands. Like every checkpoint, it stays
// out of the checksum.
func (m *Machine) writeWithinEntry() {
	notices := m.entry.Notices
	m.entry.Notices = nil
	m.writeChanges()
	m.entry.Notices = notices
}

// Blame adds to skip the step that the machine was executing when it panicked.
// It returns false if skip already covers the whole entry.
func (b Rebuild) Blame(skip *Isolation) bool { return skip.add(b.m.current) }

// End admits readers again.
func (b Rebuild) End() {
	b.m.applying = false
	b.m.mu.Unlock()
}
