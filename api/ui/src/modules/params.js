// What the web UI says about modules and the parameters of their tasks.

const LANGUAGES = { python: 'Python', javascript: 'JavaScript' };

/** languageOf returns the language of a module. */
export const languageOf = (m) => LANGUAGES[m.language] ?? m.language ?? 'WebAssembly';

const nameOf = (s) => s.$ref?.split('/').pop() ?? s.type;
const typeOf = (s) =>
  (s.enum
    ? s.enum.map((v) => JSON.stringify(v)).join(' | ')
    : [nameOf(s) ?? s.anyOf?.map(nameOf)]
        .flat(2)
        .filter((t) => t && t !== 'null')
        .join(' or ')) || 'any';

/** paramsOf lists the parameters of a JSON Schema as {name, type, required, about}. */
export const paramsOf = (schema) =>
  Object.entries(schema?.properties ?? {}).map(([name, s]) => ({
    name,
    type: typeOf(s),
    required: Boolean(schema.required?.includes(name)),
    about: s.description ?? ('default' in s ? `default ${JSON.stringify(s.default)}` : ''),
  }));

function median(values) {
  values.sort((a, b) => a - b);
  return (values[(values.length - 1) >> 1] + values[values.length >> 1]) / 2;
}

/** byVersion sums up finished tasks by the version of their module: {ended, failed, usual}. */
export function byVersion(tasks) {
  const all = new Map();
  for (const t of tasks) {
    if (t.state !== 'success' && t.state !== 'failure') continue;
    const v = all.get(t.version) ?? { ended: 0, failed: 0, times: [] };
    all.set(t.version, v);
    v.ended++;
    if (t.state === 'failure') v.failed++;
    if (t.usage) v.times.push(t.usage.wall_ms);
  }
  for (const v of all.values()) v.usual = median(v.times);
  return all;
}

/** tasksOf lists the tasks of modules as {name, description, task, module}, with their full names. */
export const tasksOf = (modules) =>
  modules.flatMap((module) =>
    (module.tasks ?? []).map((task) => ({
      name: task.full_name ? task.name : `${module.name}.${task.name}`,
      description: task.description,
      task,
      module,
    })),
  );
