<script>
  import { untrack } from 'svelte';
  import Approvals from '../base/Approvals.svelte';
  import { client } from '../base/client.svelte.js';
  import { isUnused, lengthOf, overview } from '../base/overview.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import Problems from '../frame/Problems.svelte';
  import Failures from './Failures.svelte';
  import { History } from './history.svelte.js';
  import Next from './Next.svelte';
  import Outcomes from './Outcomes.svelte';
  import Sentence from './Sentence.svelte';
  import Start from './Start.svelte';
  import Trends from './Trends.svelte';
  import Waits from './Waits.svelte';

  // Home answers whether anything is wrong, without a click.
  const history = new History();
  $effect(() => history.start());

  const now = $derived(overview.data);
  const unused = $derived(now && isUnused(now) && !now.next.length);

  // The chart must agree with the sentence above it.
  $effect(() => {
    const ended = now?.ended;
    untrack(
      () =>
        history.all &&
        ended &&
        ['success', 'failure', 'revoked'].some((state) => ended[state] !== (history.total[state] ?? 0)) &&
        history.refresh(),
    );
  });
</script>

<svelte:head><title>Home · Windrow</title></svelte:head>

<div class="home">
  {#if now}
    {#if overview.fault && !client.lost}<p class="fault" role="alert">
        These numbers are out of date: {overview.fault}
      </p>{/if}
    <Sentence {now} {unused} />
    {#if now.problems.length}<div class="problems"><Problems problems={now.problems} /></div>{/if}
    {#if unused}
      <Start />
    {:else}
      <Outcomes {history} ended={now.ended} />
      <div class="lists">
        <div>
          <Failures failures={now.failures} truncated={now.failures_truncated} />
          <Waits waits={now.waits} />
        </div>
        <div>
          {#if now.approvals.length}
            <Section title="Needs you" count={lengthOf(now.approvals)}>
              <div class="asks"><Approvals approvals={now.approvals} /></div>
            </Section>
          {/if}
          <Next next={now.next} />
        </div>
      </div>
      <Trends {history} />
    {/if}
  {:else if overview.fault}
    <h1>Home is not available</h1>
    <p class="fault" role="alert">{overview.fault}</p>
  {:else}
    <Skeleton rows={2} height={28} />
    <Skeleton rows={6} />
  {/if}
</div>

<style>
  .home {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-6);
    max-width: 1280px;
    width: 100%;
    margin: 0 auto;
    padding: 40px var(--gap-6) var(--gap-7);
  }
  .problems {
    margin: -16px calc(-1 * var(--gap-2)) -8px;
  }
  .lists {
    display: grid;
    grid-template-columns: minmax(0, 1.9fr) minmax(0, 1fr);
    gap: var(--gap-6) var(--gap-7);
  }
  .lists > div {
    display: grid;
    align-content: start;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-6);
  }
  .asks {
    padding-top: var(--gap-3);
  }
  @media (max-width: 1000px) {
    .lists {
      grid-template-columns: minmax(0, 1fr);
    }
  }
  @media (max-width: 720px) {
    .home {
      gap: var(--gap-5);
      padding: var(--gap-5) var(--gap-4) var(--gap-6);
    }
  }
</style>
