<script>
  import System from '@lucide/svelte/icons/monitor';
  import Moon from '@lucide/svelte/icons/moon';
  import Sun from '@lucide/svelte/icons/sun';
  import Menu from '../base/Menu.svelte';
  import { theme } from '../base/theme.svelte.js';

  const Icon = $derived(theme.dark ? Moon : Sun);
  const items = [
    { text: 'Light', icon: Sun, run: () => theme.use('light') },
    { text: 'Dark', icon: Moon, run: () => theme.use('dark') },
    { text: 'System', icon: System, run: () => theme.use('') },
  ];
</script>

<Menu label="Theme" {items} align="start">
  {#snippet trigger()}<Icon size={18} /><span>Theme</span>{/snippet}
</Menu>
