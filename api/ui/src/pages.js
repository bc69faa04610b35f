/**
 * pages returns the module of the page of each place. A page has its own script, so
 * that the first view needs no other one.
 */
export const pages = {
  home: () => import('./home/HomePage.svelte'),
  workflows: () => import('./workflows/WorkflowsPage.svelte'),
  runs: () => import('./run/RunsPage.svelte'),
  assets: () => import('./assets/AssetsPage.svelte'),
  tasks: () => import('./tasks/TasksPage.svelte'),
  calendar: () => import('./calendar/CalendarPage.svelte'),
  capacity: () => import('./capacity/CapacityPage.svelte'),
  code: () => import('./code/CodePage.svelte'),
  settings: () => import('./settings/SettingsPage.svelte'),
};
