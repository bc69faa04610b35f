import { client } from '../base/client.svelte.js';

/** whole reads all pages of a list, as {items}. */
export async function whole(path, query, signal) {
  const items = [];
  let cursor;
  do {
    const page = await client.exact(path, { ...query, limit: 1000, cursor }, signal);
    items.push(...page.items);
    cursor = page.next_cursor;
  } while (cursor);
  return { items };
}
