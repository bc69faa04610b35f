<script>
  import Book from '@lucide/svelte/icons/book-open';
  import Globe from '@lucide/svelte/icons/layers';
  import More from '@lucide/svelte/icons/menu';
  import { MediaQuery } from 'svelte/reactivity';
  import Logo from '../base/Logo.svelte';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import { PLACES, place } from '../places.js';
  import Me from './Me.svelte';
  import Namespace from './Namespace.svelte';
  import ThemeMenu from './ThemeMenu.svelte';

  // The navigation: at the left, or at the bottom of a phone.
  const shown = PLACES.filter((p) => !p.parent);
  const here = $derived(place(route.section).parent ?? place(route.section).name);

  const phone = new MediaQuery('max-width: 720px');

  // A phone has room for four pages; the others are in a menu.
  const FIRST = ['home', 'runs', 'tasks', 'workflows'];
  const rest = $derived(
    shown
      .filter((p) => !FIRST.includes(p.name))
      .map((p) => ({ text: p.title, icon: p.icon, href: route.href(p.name) })),
  );
</script>

<nav aria-label="Main">
  <a class="brand" href={route.href('home')} aria-label="Windrow, Home"><Logo /><span>Windrow</span></a>
  <div class="space"><Namespace icon={Globe} /></div>
  {#each shown as p (p.name)}
    {@const Icon = p.icon}
    <a
      href={route.href(p.name)}
      class="place {p.name}"
      class:first={FIRST.includes(p.name)}
      aria-current={here === p.name ? 'page' : undefined}
      title={p.title}
    >
      <Icon size={18} /><span>{p.title}</span>
    </a>
  {/each}
  <a class="place" href="docs" target="_blank" title="API reference"><Book size={18} /><span>API reference</span></a>
  <div class="theme"><Me /><ThemeMenu /></div>
  {#if phone.current}
    <div class="more">
      <Menu label="More pages" items={rest}>
        {#snippet trigger()}<More size={18} /><span>More</span>{/snippet}
      </Menu>
    </div>
  {/if}
</nav>

<style>
  nav {
    display: flex;
    flex-direction: column;
    gap: 2px;
    flex: none;
    width: 208px;
    padding: 14px 10px 12px;
  }
  .brand {
    display: flex;
    align-items: center;
    gap: 10px;
    padding: 2px 8px 10px;
    font-weight: 600;
    letter-spacing: -0.015em;
    color: var(--ink);
  }
  .brand:hover {
    text-decoration: none;
  }
  .space {
    margin-bottom: var(--gap-2);
  }
  .place,
  .theme :global(.menu-open) {
    display: flex;
    align-items: center;
    justify-content: start;
    gap: 10px;
    width: 100%;
    min-height: 32px;
    padding: 0 8px;
    border: 0;
    border-radius: var(--round);
    font-weight: 500;
    color: var(--soft);
    background: none;
    box-shadow: none;
  }
  .place:hover,
  .theme :global(.menu-open:hover) {
    background: var(--hover);
    color: var(--ink);
    text-decoration: none;
  }
  .place[aria-current] {
    background: light-dark(#e9e9e5, #212629);
    color: var(--ink);
  }
  .place[aria-current] :global(svg) {
    color: var(--accent);
  }
  .settings {
    margin-top: auto;
  }
  @media (max-width: 1100px) {
    nav {
      width: 60px;
      align-items: center;
    }
    .brand {
      padding-inline: 0;
    }
    .brand span,
    .place span,
    .theme :global(span) {
      display: none;
    }
    .place,
    .theme :global(.menu-open) {
      justify-content: center;
      width: 40px;
      min-height: 40px;
    }
  }
  @media (max-width: 720px) {
    nav {
      flex-direction: row;
      justify-content: space-around;
      gap: 0;
      width: auto;
      padding: 4px 8px calc(4px + env(safe-area-inset-bottom));
      border-top: 1px solid var(--line);
      background: var(--surface);
    }
    .brand,
    .space,
    .theme,
    .place:not(.first) {
      display: none;
    }
    .place,
    .more :global(.menu-open) {
      flex: 1;
      flex-direction: column;
      justify-content: center;
      gap: 2px;
      max-width: 96px;
      width: auto;
      min-height: 48px;
      padding: 0 4px;
      border: 0;
      background: none;
      box-shadow: none;
      font-size: var(--small);
      line-height: 16px;
      font-weight: 500;
      color: var(--soft);
    }
    .more {
      display: flex;
      flex: 1;
      max-width: 96px;
    }
    .place[aria-current] {
      background: none;
      color: var(--ink);
    }
    .place span {
      display: inline;
    }
  }
</style>
