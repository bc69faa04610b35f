package module

import "time"

// account checks the finished function against the limits and adds it to the
// sums of the module.
func (f *walker) account(at int) {
	c := &f.c
	if c.err != nil {
		return
	}
	w := &f.weight
	work, memory := w.Work(), w.Memory()
	f.targets += w.Targets
	f.work += work
	switch {
	case memory > f.lim.CompileMemory:
		c.limit(at, "the engine might need %s MiB to compile the function; the limit is %s MiB. Split it%s",
			thousands(memory>>20), thousands(f.lim.CompileMemory>>20), w.why())
	case f.work > f.lim.CompileTime:
		c.limit(at, "the engine might need %s to compile the module up to this function, and %s for the function alone; the limit is %s. Split it%s",
			f.work.Round(time.Millisecond), work.Round(time.Millisecond), f.lim.CompileTime, w.why())
	case f.targets > f.lim.TotalTargets:
		c.limit(at, "the br_tables up to here have %s targets; the limit is %s per module. Split the module", thousands(f.targets), thousands(f.lim.TotalTargets))
	}
	if work > f.info.Costliest.Work() {
		f.info.Costliest = *w
	}
}

func (w *CompileCost) why() string {
	return " (it has " + thousands(w.Blocks) + " basic blocks and " + thousands(w.CrossLocals) + " locals used across them)"
}
