export const builtIn = (f) => f.node && f.task?.startsWith('windrow.');

/** place says where the failures of a cause happened. They can belong to several workflows and runs, and only the newest is known. */
export function place(f, dateText) {
  const newest = f.count > 1 ? ', most recently' : '';
  if (!f.task || !f.workflow) return '';
  const step = builtIn(f) ? '' : `, step ${f.node}`;
  const date = f.logical_date ? ` of ${dateText(f.logical_date)}` : '';
  return `${newest} in ${f.workflow}${date}${step}`;
}
