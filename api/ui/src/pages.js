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
  schedules: () => import('./schedules/SchedulesPage.svelte'),
  queues: () => import('./queues/QueuesPage.svelte'),
  modules: () => import('./modules/ModulesPage.svelte'),
  settings: () => import('./settings/SettingsPage.svelte'),
};
