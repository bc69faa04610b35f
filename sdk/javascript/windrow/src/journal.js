// The journal of a task that waits: what its function has started and waited for.
//
// A waiting task ends its attempt. Later its function starts again from its first line. With the journal it starts
// nothing twice, and does not wait again for what has happened.
import { DEFER } from "./host.js";
import { Fatal } from "./errors.js";

export const ended = (run) => ["success", "failed", "cancelled", "unknown"].includes(run?.state);

export class Journal {
  #entries; // each has a kind, a value, and the arguments that it was started with
  #earlier; // the number of entries from earlier attempts
  #used = new Set();
  #held = new Set(); // weak references to the runs that the function has started
  #waits = new Set(); // ids of runs, and times
  #ended; // places of the runs whose results the function has received, now or in an earlier attempt

  constructor(resume) {
    this.#entries = resume?.state?.journal ?? [];
    this.#earlier = this.#entries.length;
    this.runs = new Map((resume?.runs ?? []).map((run) => [run.id, run]));
    this.#ended = new Set(resume?.state?.ended);
    this.#entries.forEach(([, id], i) => ended(this.runs.get(id)) && this.#ended.add(i));
  }

  /** Returns the value of a step that has happened in an earlier attempt, or the value that create returns. */
  once(kind, detail, create) {
    let entry = this.#entries.find((e) => !this.#used.has(e) && e[0] === kind && e[2] === detail);
    if (!entry) this.#entries.push((entry = [kind, create(), detail]));
    this.#used.add(entry);
    return entry[1];
  }

  /** Remembers a run while the function refers to it. */
  hold(run) {
    this.#held.add(new WeakRef(run));
  }

  /** Makes the attempt end, when it has nothing else to do, until a run has ended or a time has come. */
  wait(event) {
    this.#waits.add(event);
    return new Promise(() => {});
  }

  get isWaiting() {
    return this.#waits.size > 0;
  }

  /** Returns the operation that ends the attempt until something that it waits for happens. */
  suspension() {
    const events = [...this.#waits], times = events.filter((event) => typeof event === "number"), ids = events.filter((event) => typeof event === "string");
    // After a wait for a time, the task has no results of runs. Then it first asks for them again.
    if (!ids.some((id) => this.#ended.has(this.#entries.findIndex((entry) => entry[1] === id)))) this.#checkRepeated(this.#entries);
    const held = [...this.#held].map((reference) => reference.deref()?.id).filter(Boolean);
    // The function needs the earlier results again, and will probably ask for those of the runs that it still holds.
    const wait = ids.length ? [...new Set([...this.runs.keys(), ...held, ...ids])] : undefined;
    const after = times.length ? Math.max(1, Math.min(...times) - Date.now()) + "ms" : undefined;
    return { operation: DEFER, repeats: true, data: { state: { journal: this.#entries, ended: [...this.#ended] }, wait, after } };
  }

  /** Fails if a function that does not wait again has started a task again, because its arguments have changed. */
  finish() {
    const started = new Set(this.#entries.slice(this.#earlier).map(([kind]) => kind));
    this.#checkRepeated(this.#entries.filter(([kind]) => kind !== "sleep" && started.has(kind)));
  }

  #checkRepeated(entries) {
    const unused = entries.find((entry) => !this.#used.has(entry));
    if (!unused) return;
    throw new Fatal(
      `after waiting, the function has taken another way: it did not start ${unused[0]} again. It must start the same tasks with the same arguments, so store times and random values with saveCheckpoint`,
      { type: "changed_order" },
    );
  }
}
