import { client } from '../base/client.svelte.js';
import { Live } from '../base/live.svelte.js';
import { buckets, column } from '../base/stats.js';
import { times } from '../base/times.svelte.js';

/** History holds the numbers of the charts on Home for the chosen time range. */
export class History {
  #live = new Live((signal) => client.get('stats', times.query, signal), { every: 15_000 });

  start() {
    return this.#live.start();
  }

  refresh = this.#live.refresh;

  fault = $derived(this.#live.fault);
  all = $derived(this.#live.data && buckets(this.#live.data));
  total = $derived(this.#live.data?.groups[0]?.total ?? {});
  at = $derived(this.all?.map((b) => b.time));

  column = (name, part) => column(this.all, name, part);
}
