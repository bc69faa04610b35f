// What tokens allow. The roles are in the order of their rights.

/** ROLES lists the roles with their meaning. whole roles cannot be limited to namespaces. */
export const ROLES = {
  viewer: { title: 'Viewer', about: 'sees everything except secrets' },
  submitter: { title: 'Submitter', about: 'also starts, retries and cancels tasks and runs' },
  developer: { title: 'Developer', about: 'also uploads modules and changes workflows' },
  operator: { title: 'Operator', about: 'manages queues and workflows, but uploads no modules' },
  namespace_admin: { title: 'Namespace admin', about: 'does everything in its namespaces' },
  cluster_admin: { title: 'Cluster admin', about: 'does everything', whole: true },
  metrics: { title: 'Metrics', about: 'only reads /metrics, for Prometheus', whole: true },
};

export const roleTitle = (role) => ROLES[role]?.title ?? role;

/** ADMIN is the id of the administrator's token. */
export const ADMIN = 'admin';

/** newToken returns the text of a new token. The cluster stores only its hash. */
export function newToken() {
  const bytes = crypto.getRandomValues(new Uint8Array(33));
  return `wrt_${btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')}`;
}
