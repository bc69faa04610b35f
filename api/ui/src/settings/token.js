// What tokens allow. The roles are in the order of their rights.

/** ROLES lists the roles with their meaning. whole roles cannot be limited to namespaces. */
export const ROLES = {
  viewer: { title: 'Viewer', about: 'can view everything except secrets' },
  submitter: { title: 'Submitter', about: 'can also start, retry and cancel tasks and runs' },
  developer: { title: 'Developer', about: 'can also upload modules and change workflows' },
  operator: { title: 'Operator', about: 'can manage queues and workflows, but not upload modules' },
  namespace_admin: { title: 'Namespace admin', about: 'has full access to its namespaces' },
  cluster_admin: { title: 'Cluster admin', about: 'has full access to the cluster', whole: true },
  metrics: { title: 'Metrics', about: 'can only read /metrics, for Prometheus', whole: true },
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
