<script>
  import Fit from '@lucide/svelte/icons/maximize';
  import Minus from '@lucide/svelte/icons/minus';
  import Plus from '@lucide/svelte/icons/plus';
  import { untrack } from 'svelte';
  import { count } from '../base/format.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { label as word, tone } from '../base/states.js';
  import { tookText } from '../run/timeline.js';
  import { arranged } from './arranged.js';
  import { worst } from './course.js';
  import { bend, shapesOf } from './edges.js';
  import GraphBox from './GraphBox.svelte';

  // The graph of a workflow. rows are the nodes of a run with their states and
  // times, if one is chosen. bundles says how many items a map has. all also has
  // the nodes that a filter hides, which count for the state of a group.
  let { plan, rows = [], all = rows, bundles, node = undefined, href } = $props();

  // With more nodes than this, groups are folded at first.
  const SMALL = 60;
  // Below this zoom, texts are not readable. A few shapes replace all boxes.
  const FAR = 0.4;
  // The visible part is known in steps, so that most scrolling changes nothing.
  // Boxes are drawn up to one step outside of it.
  const STEP = 200;
  // Time in milliseconds until the boxes outside are drawn, so that the others are shown first.
  const SOON = 200;

  // svelte-ignore state_referenced_locally
  let folded = $state.raw(new Set(plan.nodes.size > SMALL ? plan.groups.keys() : []));
  let search = $state('');
  let zoom = $state(1);
  let box = $state();
  let area = $state.raw({ width: 0, height: 0 }); // size of the visible part
  let corner = $state.raw({ x: 0, y: 0 }); // of the visible part, in pixels
  let drawn = $state.raw();
  let settled = $state(false); // whether the visible part was chosen
  let step = $state(1); // STEP after the first view, which needs only what is visible
  let fault = $state('');

  $effect(() => {
    let current = true;
    arranged(plan, folded).then(
      (d) => current && ([drawn, fault] = [d, '']),
      (f) => current && (fault = f.message),
    );
    return () => (current = false);
  });

  const { width, height } = $derived(area);
  const far = $derived(zoom < FAR);
  const known = $derived(new Map(rows.map((r) => [r.node, r])));
  const course = $derived(new Map(all.map((r) => [r.node, r.shown])));
  const stateOf = (b) => (b.group ? worst(course, b.names) : known.get(b.name)?.shown);
  const placed = $derived(new Map((drawn?.boxes ?? []).map((b) => [b.id, b])));

  const seen = $derived.by(() => {
    const [left, top] = [Math.floor(corner.x / step) * step, Math.floor(corner.y / step) * step];
    return {
      left: left / zoom,
      top: top / zoom,
      right: (left + width + step) / zoom,
      bottom: (top + height + step) / zoom,
    };
  });
  const inside = (b) => b.x < seen.right && b.x + b.width > seen.left && b.y < seen.bottom && b.y + b.height > seen.top;
  const boxes = $derived(far || !settled ? [] : drawn.boxes.filter(inside));

  // Which way the run took: over nodes that ran, not over skipped ones.
  const KINDS = ['', 'skipped', 'taken', 'near'];
  function kindOf(e) {
    if (node && (e.from === node || e.to === node)) return 'near';
    if (!rows.length) return '';
    const [a, b] = [stateOf(placed.get(e.from)), stateOf(placed.get(e.to))];
    if (a === 'skipped' || b === 'skipped') return 'skipped';
    return ['success', 'approved', 'rejected', 'answered'].includes(a) &&
      !['pending', undefined, 'upstream_failed'].includes(b)
      ? 'taken'
      : '';
  }
  // An edge can cross the visible part although both of its boxes are outside.
  const crosses = ({ from, to }) => {
    const [a, b] = [placed.get(from), placed.get(to)];
    return (
      a.x < seen.right &&
      b.x + b.width > seen.left &&
      Math.min(a.y, b.y) < seen.bottom &&
      Math.max(a.y, b.y) + a.height > seen.top
    );
  };
  // The lines of a large graph follow from its boxes. Only those in sight are needed.
  const lined = (e) => (e.path ? e : { ...e, ...bend(placed.get(e.from), placed.get(e.to)) });
  const edges = $derived(
    settled
      ? far
        ? shapesOf(drawn.edges.map(lined), [''], () => '')
        : shapesOf(drawn.edges.filter(crosses).map(lined), KINDS, kindOf)
      : [],
  );

  // From far away, all boxes of a state are one shape.
  const shapes = $derived.by(() => {
    const all = {};
    if (far && drawn)
      for (const b of drawn.boxes)
        (all[tone(stateOf(b))] ??= []).push(`M${b.x} ${b.y}h${b.width}v${b.height}h${-b.width}z`);
    return Object.entries(all);
  });

  function detail(b) {
    if (b.group) return `${count(b.names.length)} steps`;
    const r = known.get(b.name);
    const items = bundles?.get(b.name)?.count;
    const what = !r
      ? b.kind === 'task'
        ? ''
        : b.kind.replace('_', ' ')
      : r.to && !r.idle
        ? tookText(r)
        : word(r.shown);
    return [what, items && `×${count(items)}`].filter(Boolean).join('  ');
  }

  function fold(group) {
    const next = new Set(folded);
    if (!next.delete(group)) next.add(group);
    folded = next;
  }

  // The box of a node, or of the folded group that contains it.
  const boxOf = (name) => drawn.boxes.find((b) => b.name === name || b.names?.includes(name));

  function scrollTo(b) {
    box.scrollTo((b.x + b.width / 2) * zoom - width / 2, (b.y + b.height / 2) * zoom - height / 2);
    scrolled();
  }

  // The event can arrive after the graph was removed.
  function scrolled() {
    if (box && (box.scrollLeft !== corner.x || box.scrollTop !== corner.y))
      corner = { x: box.scrollLeft, y: box.scrollTop };
  }

  function show(name) {
    const b = boxOf(name);
    if (!b) return;
    if (far) zoom = 1;
    requestAnimationFrame(() => box && scrollTo(b));
  }

  function find(event) {
    event.preventDefault();
    const names = [...plan.nodes.keys()];
    const text = search.toLowerCase();
    const found = names.find((n) => n.toLowerCase() === text) ?? names.find((n) => n.toLowerCase().includes(text));
    if (!found) return;
    location.hash = href(found);
    show(found);
  }

  // A place of the graph gets into the middle, with another zoom.
  function center(x, y, to) {
    zoom = Math.min(2, Math.max(0.02, to));
    requestAnimationFrame(() => box?.scrollTo(x * zoom - width / 2, y * zoom - height / 2));
  }
  const scale = (to) => center((box.scrollLeft + width / 2) / zoom, (box.scrollTop + height / 2) / zoom, to);
  const fit = () => scale(Math.min(1, (width - 4) / drawn.width, (height - 4) / drawn.height));

  // At first, the selected node is in sight, or one that has failed or is running.
  // Nothing is drawn before, because other boxes would be drawn in vain.
  $effect(() => {
    if (!drawn || settled) return;
    untrack(() => {
      area = { width: box.clientWidth, height: box.clientHeight };
      const wanted =
        node ||
        rows.find((r) => r.state === 'failure')?.node ||
        rows.find((r) => /start|receiv|retry/.test(r.state))?.node;
      const b = wanted ? boxOf(wanted) : start();
      if (b && (drawn.width > width || drawn.height > height)) scrollTo(b);
      settled = true;
      setTimeout(() => (step = STEP), SOON);
    });
  });

  // The upper left corner of a large graph can be empty. Returns a box in the middle
  // of the first layer then.
  function start() {
    if (drawn.boxes.some((b) => b.x < width && b.y < height / 2)) return undefined;
    const left = drawn.boxes.reduce((least, b) => Math.min(least, b.x), Infinity);
    const layer = drawn.boxes.filter((b) => b.x === left).sort((a, b) => a.y - b.y);
    return layer[layer.length >> 1];
  }

  // Svelte adds passive listeners for the wheel, which cannot prevent scrolling.
  const zoomed = (element) => {
    const wheel = (event) => {
      if (!event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      scale(zoom * (event.deltaY < 0 ? 1.15 : 1 / 1.15));
    };
    element.addEventListener('wheel', wheel, { passive: false });
    return () => element.removeEventListener('wheel', wheel);
  };

  let drag;
  function down(event) {
    if (event.button === 0 && event.pointerType === 'mouse' && !event.target.closest('a, button')) {
      drag = { x: event.clientX + box.scrollLeft, y: event.clientY + box.scrollTop };
      box.setPointerCapture(event.pointerId);
    }
  }
  const move = (event) => drag && box.scrollTo(drag.x - event.clientX, drag.y - event.clientY);

  // From far away, a double click shows the place in detail.
  function enter(event) {
    if (!far) return;
    const { left, top } = event.currentTarget.getBoundingClientRect();
    center((event.clientX - left) / zoom, (event.clientY - top) / zoom, 1);
  }
</script>

<div class="graph">
  <form role="search" aria-label="Find a step" onsubmit={find}>
    {#if plan.nodes.size > 12}<input
        type="search"
        aria-label="Find a step"
        placeholder="Find a step"
        bind:value={search}
        spellcheck="false"
        autocomplete="off"
      />{/if}
    {#if plan.groups.size}<button
        type="button"
        onclick={() => (folded = new Set(folded.size ? [] : plan.groups.keys()))}
      >
        {folded.size ? 'Expand' : 'Collapse'} groups
      </button>{/if}
    <span class="zoom">
      <button type="button" class="plain icon" aria-label="Zoom out" onclick={() => scale(zoom / 1.4)}>
        <Minus />
      </button>
      <button type="button" class="plain icon" aria-label="Fit" onclick={fit}><Fit /></button>
      <button type="button" class="plain icon" aria-label="Zoom in" onclick={() => scale(zoom * 1.4)}><Plus /></button>
    </span>
  </form>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
  <div
    class="canvas"
    role="region"
    aria-label="Graph"
    tabindex="0"
    bind:this={box}
    bind:contentRect={area}
    {@attach zoomed}
    onscroll={scrolled}
    onpointerdown={down}
    onpointermove={move}
    onpointerup={() => (drag = undefined)}
    onpointercancel={() => (drag = undefined)}
  >
    {#if drawn}
      <!-- svelte-ignore a11y_no_static_element_interactions -->
      <div class="sheet" style:width="{drawn.width * zoom}px" style:height="{drawn.height * zoom}px" ondblclick={enter}>
        <svg viewBox="0 0 {drawn.width} {drawn.height}" aria-hidden="true">
          {#each drawn.frames as f (f.id)}<rect
              class="frame"
              x={f.x}
              y={f.y}
              width={f.width}
              height={f.height}
              rx="10"
            />{/each}
          {#each edges as e (e.kind)}
            <path class="edge {e.kind}" class:thin={far} d={e.lines} />
            {#if !far}<path class="head {e.kind}" d={e.heads} />{/if}
          {/each}
          {#each shapes as [t, list] (t)}<path class="far t-{t}" d={list.join('')} />{/each}
        </svg>
        {#if !far}
          <div class="boxes" style:transform="scale({zoom})">
            {#each drawn.frames as f (f.id)}
              <button
                class="title"
                style:left="{f.x + 4}px"
                style:top="{f.y}px"
                aria-label="Collapse group {f.group}"
                onclick={() => fold(f.group)}
              >
                {f.group.slice(f.group.lastIndexOf('.') + 1)}
              </button>
            {/each}
            {#each boxes as b (b.id)}
              <GraphBox
                box={b}
                state={stateOf(b)}
                detail={detail(b)}
                many={bundles?.get(b.name)?.count > 1}
                picked={b.name === node}
                href={b.group ? undefined : href(b.name)}
                onfold={() => fold(b.group)}
              />
            {/each}
          </div>
        {/if}
      </div>
    {:else if fault}
      <p class="fault" role="alert">The graph could not be drawn: {fault}</p>
    {:else}
      <div class="wait"><Skeleton /></div>
    {/if}
  </div>
</div>

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    gap: var(--gap-2);
    margin-bottom: var(--gap-2);
  }
  .zoom {
    display: flex;
    margin-left: auto;
  }
  .canvas {
    display: flex;
    min-height: 280px;
    max-height: max(360px, calc(100dvh - 330px));
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: var(--round-card);
    background: var(--sunken) radial-gradient(var(--line) 0.8px, transparent 0.8px) 0 0 / 18px 18px;
    cursor: grab;
  }
  .sheet {
    position: relative;
    flex: none;
    margin: auto;
    overflow: hidden;
  }
  .wait {
    flex: 1;
    padding: var(--gap-4);
  }
  svg {
    display: block;
    width: 100%;
    height: 100%;
  }
  .boxes {
    position: absolute;
    inset: 0;
    transform-origin: 0 0;
  }
  .frame {
    fill: color-mix(in srgb, var(--soft) 5%, transparent);
    stroke: var(--line-strong);
    stroke-dasharray: 3 3;
  }
  .title {
    position: absolute;
    min-height: 18px;
    padding: 0 6px;
    border: 0;
    font-size: var(--small);
    font-weight: 400;
    line-height: 18px;
    color: var(--soft);
    background: none;
    box-shadow: none;
  }
  .edge {
    fill: none;
    stroke: var(--line-strong);
    stroke-width: 1.5;
  }
  .head {
    fill: var(--line-strong);
  }
  .edge.taken {
    stroke: var(--success-fill);
  }
  .head.taken {
    fill: var(--success-fill);
  }
  .edge.skipped {
    stroke-dasharray: 4 4;
  }
  .edge.near {
    stroke: var(--ink);
  }
  .head.near {
    fill: var(--ink);
  }
  .thin {
    opacity: 0.5;
  }
  .far {
    fill: var(--tone-fill);
  }
</style>
