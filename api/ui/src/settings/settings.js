import { ABSENT, client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { Live } from '../base/live.svelte.js';
import { quote } from '../base/shell.js';
import { toasts } from '../base/toasts.svelte.js';

/** NAME is the pattern for names of settings. */
export const NAME = String.raw`[A-Za-z0-9_][A-Za-z0-9_.:\-]*`;

/** quoted returns a value of any type as an argument for a shell. */
export const quoted = (value) => quote(typeof value === 'string' ? value : JSON.stringify(value));

/**
 * listOf follows a list of settings.
 * @template {string} Path
 * @param {Path} path
 */
export const listOf = (path) => new Live((signal) => client.all(path, signal), { every: 15_000 });

const urlOf = (path, name) => `${path}/${encodeURIComponent(name)}`;

/**
 * put saves a setting. old is the setting that the form was filled from, if it is not new.
 * before is the body that restores old; without it, an update cannot be undone.
 */
export async function put({ path, name, body, old, before = undefined, done }) {
  const url = urlOf(path, name);
  // The list is also refreshed after a conflict, so that the next edit starts from the current version.
  const saved = await client.put(url, body, old ? old.version : ABSENT).finally(() => void done());
  const undo = async () => {
    await (old ? client.put(url, before, saved.version) : client.remove(url, saved.version));
    done();
  };
  toasts.show(`Saved ${name}`, { undo: old && !before ? undefined : undo });
}

/** remove deletes a setting after a question. before is the body that restores it, if one exists. */
export const remove = ({ path, name, version = undefined, kind, text, before = undefined, done }) =>
  ask({
    title: `Delete the ${kind} ${name}?`,
    text: before ? text : `${text} This can't be undone.`,
    command: `windrow ${kind} delete ${name}`,
    action: 'Delete',
    danger: true,
    run: async () => {
      await client.remove(urlOf(path, name), version);
      const undo = async () => {
        await client.put(urlOf(path, name), before, ABSENT);
        done();
      };
      toasts.show(`Deleted ${name}`, { undo: before && undo });
      done();
    },
  });
