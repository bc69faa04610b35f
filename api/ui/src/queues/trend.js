// Whether a queue grows or shrinks at the moment. The number of tasks that
// arrived in the last minutes does not tell, because a burst can be over.

// Time in milliseconds over which a queue is watched.
const WATCHED = 45_000;
// A shorter time says nothing.
const LEAST = 5_000;
// A change below this share of the backlog is normal.
const NOTABLE = 0.01;

/** Trends remembers the backlog of each queue for a short time. */
export class Trends {
  #seen = new Map();

  /** note receives the queues as they are at a time. */
  note(queues, now) {
    this.#seen = new Map(
      queues.map((q) => [
        q.name,
        [...(this.#seen.get(q.name) ?? []).filter((s) => now - s.at <= WATCHED), { at: now, pending: q.pending }],
      ]),
    );
  }

  /**
   * emptyIn returns the time in milliseconds until a queue is empty, Infinity if
   * it stays as it is, and a negative number if it grows. rates are the tasks per
   * minute of the last minute, for a queue that was not watched long enough.
   */
  emptyIn({ name, pending }, rates) {
    const seen = this.#seen.get(name) ?? [];
    const [first, last] = [seen[0], seen.at(-1)];
    const watched = last && last.at - first.at >= LEAST;
    const growth = watched
      ? (last.pending - first.pending) / (last.at - first.at)
      : ((rates?.arrived ?? 0) - (rates?.ended ?? 0)) / 60_000;
    if (Math.abs(growth) * WATCHED < Math.max(1, NOTABLE * pending)) return Infinity;
    return growth > 0 ? -1 : pending / -growth;
  }
}
