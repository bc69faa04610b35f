import { client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { Live } from '../base/live.svelte.js';
import { toasts } from '../base/toasts.svelte.js';

/** NAME is the pattern for names of settings. */
export const NAME = String.raw`[A-Za-z0-9_][A-Za-z0-9_.:\-]*`;

/** quoted returns a value for a shell. */
export const quoted = (value) => (/^[\w./:@,*-]+$/.test(value) ? value : `'${String(value).replaceAll("'", String.raw`'\''`)}'`);

/** listOf follows a list of settings. */
export const listOf = (path) => new Live((signal) => client.all(path, signal), { every: 15_000 });

const urlOf = (path, name) => `${path}/${encodeURIComponent(name)}`;

/**
 * put saves a setting. before is the body that restores the former one. Without
 * it, the undo deletes the setting; if before is null, there is no undo.
 */
export async function put(path, name, body, before, done) {
  if (before === undefined && (await client.all(path)).some((s) => (s.name ?? s.key) === name)) throw new Error(`${name} already exists. Edit it, or choose another name.`);
  await client.put(urlOf(path, name), body);
  const undo = async () => {
    await (before ? client.put(urlOf(path, name), before) : client.remove(urlOf(path, name)));
    done();
  };
  toasts.show(`Saved ${name}`, { undo: before === null ? undefined : undo });
  done();
}

/** remove deletes a setting after a question. before is the body that restores it, if one exists. */
export const remove = ({ path, name, kind, text, before, done }) =>
  ask({
    title: `Delete the ${kind} ${name}?`,
    text: before ? text : `${text} You cannot undo this.`,
    command: `windrow ${kind} delete ${name}`,
    action: 'Delete',
    danger: true,
    run: async () => {
      await client.remove(urlOf(path, name));
      const undo = async () => {
        await client.put(urlOf(path, name), before);
        done();
      };
      toasts.show(`Deleted ${name}`, { undo: before && undo });
      done();
    },
  });
