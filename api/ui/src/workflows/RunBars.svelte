<script>
  import { many, span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { label, runEnded, tone } from '../base/states.js';
  import { times } from '../base/times.svelte.js';
  import { level, took, usual } from './dates.js';
  import { SHOWN } from './recent.svelte.js';

  // The runs for the last dates, newest on the right. The height is the duration.
  // A click opens the run. The bars are too narrow for links of their own; the
  // workflow's page has a link for each run.
  let { dates, name } = $props();

  const median = $derived(usual(dates.map((d) => d.run)));
  const failed = $derived(dates.filter((d) => d.run.state === 'failed').length);
  const text = ({ run, tries }) =>
    [
      `${times.runDate(run)}: ${label(run.state)}`,
      runEnded(run.state) && span(took(run)),
      run.type === 'backfill' && 'backfill',
      tries > 1 && `${tries} runs`,
      run.error?.message,
    ]
      .filter(Boolean)
      .join(', ');

  function open(event) {
    const bar = event.target.closest('[data-run]');
    if (bar) route.go('runs', bar.dataset.run);
  }
</script>

<!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
<span
  class="bars"
  role="img"
  aria-label="Last runs of {name}: {many(dates.length, 'date')}, {failed} failed"
  onclick={open}
>
  {#each { length: SHOWN - dates.length }, i (i)}<span><i></i></span>{/each}
  {#each dates as d (d.at)}
    <span class="t-{tone(d.run.state)}" data-run={d.run.id} title={text(d)}>
      <i style:height="{Math.round(level(d.run, median) * 100)}%" class:filled={d.run.type === 'backfill'}></i>
    </span>
  {/each}
</span>

<style>
  .bars {
    display: inline-flex;
    height: 30px;
    vertical-align: middle;
  }
  span span {
    display: flex;
    align-items: end;
    width: 13px;
    padding: 0 1.5px;
  }
  i {
    width: 100%;
    height: 3px;
    border-radius: 2px;
    background: var(--line-soft);
  }
  [data-run] {
    cursor: pointer;
  }
  [data-run] i {
    background: var(--tone-fill);
  }
  [data-run]:hover i {
    background: var(--tone);
  }
  /* A backfilled date. */
  .filled {
    opacity: 0.55;
  }
</style>
