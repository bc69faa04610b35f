import { client } from '../base/client.svelte.js';
import { Live } from '../base/live.svelte.js';
import { buckets, seconds } from '../base/stats.js';
import { Trends } from './trend.js';

/** Capacity holds the queues, pools, workers and servers with what they have to do. */
export class Capacity {
  queues = new Live(
    async (signal) => {
      const queues = await client.all('queues', signal);
      this.trends.note(queues, Date.now());
      return queues;
    },
    { every: 3000 },
  );
  trends = new Trends();
  pools = new Live((signal) => client.all('pools', signal), { every: 5000 });
  workers = new Live((signal) => client.all('workers', signal), { every: 3000 });
  cluster = new Live((signal) => client.get('cluster', {}, signal), { every: 3000 });
  #stats = new Live((signal) => client.get('stats', { since: '1h', step: '1m', by: 'queue' }, signal), { every: 5000 });

  /**
   * flows holds the tasks per minute of each queue by its name: {at, arrived,
   * ended}, hour for the sums, and last for the last full minute.
   */
  flows = $derived(new Map((this.#stats.data?.groups ?? []).map((g) => [g.name, flow(this.#stats.data, g)])));

  alive = $derived((this.workers.data ?? []).filter((w) => w.state !== 'lost'));
  slots = $derived(this.alive.reduce((n, w) => n + w.concurrency, 0));
  busy = $derived(this.alive.reduce((n, w) => n + Math.min(w.outstanding, w.concurrency), 0));
  waiting = $derived((this.queues.data ?? []).reduce((n, q) => n + q.pending, 0));
  oldest = $derived(Math.max(0, ...(this.queues.data ?? []).filter((q) => !q.paused).map((q) => q.oldest_seconds)));

  start() {
    const stops = [this.queues, this.pools, this.workers, this.cluster, this.#stats].map((l) => l.start());
    return () => stops.forEach((stop) => stop());
  }
}

function flow(stats, group) {
  const minutes = seconds(stats.step) / 60;
  const all = buckets(stats, group);
  const arrived = all.map((b) => (b.submitted ?? 0) / minutes);
  const ended = all.map((b) => ((b.success ?? 0) + (b.failure ?? 0) + (b.revoked ?? 0)) / minutes);
  const sum = (values) => values.reduce((a, b) => a + b, 0) * minutes;
  return {
    at: all.map((b) => b.time),
    arrived,
    ended,
    hour: { arrived: sum(arrived), ended: sum(ended) },
    last: { arrived: arrived.at(-2), ended: ended.at(-2) },
  };
}
