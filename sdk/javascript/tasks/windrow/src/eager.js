// Runs canvases in tests, with the meaning that they have in a cluster.

/** Runs a canvas and returns its result. previous is a list with the result before, or an empty list. */
export async function runCanvas(canvas, runTask, previous = []) {
  const run = (part, before) => runCanvas(part, runTask, before);
  const each = (list, call) => Promise.all(list.map((item) => call(item)));
  if (canvas.task) return runTask(canvas.task, argumentsFor(canvas, previous));
  if (canvas.chain) {
    for (const part of canvas.chain) previous = [await run(part, previous)];
    return previous[0];
  }
  if (canvas.group) return each(canvas.group, (part) => run(part, previous));
  if (canvas.chord) return run(canvas.chord.body, [await each(canvas.chord.header, (part) => run(part, previous))]);
  if (canvas.map)
    return each(itemsOf(canvas.map, previous), (item) =>
      run({ ...canvas.map.task, args: [item, ...(canvas.map.task.args ?? [])] }),
    );
  const { task, size } = canvas.starmap ?? canvas.chunks,
    items = itemsOf(canvas.starmap ?? canvas.chunks, previous);
  const results = await each(items, (args) => run({ ...task, args: [...args, ...(task.args ?? [])] }));
  if (!size) return results;
  return Array.from({ length: Math.ceil(results.length / size) }, (_, i) => results.slice(i * size, (i + 1) * size));
}

const itemsOf = ({ items }, previous) => items ?? previous[0];

function argumentsFor({ args = [], kwargs, input, immutable }, previous) {
  if (input !== undefined && !previous.length) return { input };
  return { args: immutable ? args : [...previous, ...args], ...(kwargs && { kwargs }) };
}
