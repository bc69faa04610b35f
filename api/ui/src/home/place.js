export const builtIn = (f) => f.node && f.task?.startsWith('windrow.');

/** place says where the failures of a cause happened. They can belong to several runs, and only the date of one is known. */
export function place(f, dateText) {
  if (!f.task || !f.workflow) return '';
  const step = builtIn(f) ? '' : `, step ${f.node}`;
  if (!f.logical_date) return ` in ${f.workflow}${step}`;
  const date = dateText(f.logical_date);
  return f.count > 1 ? ` in ${f.workflow}${step}, such as in the run of ${date}` : ` in ${f.workflow} of ${date}${step}`;
}
