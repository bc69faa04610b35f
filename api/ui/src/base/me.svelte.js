import { client } from './client.svelte.js';
import { Live } from './live.svelte.js';

const PLACE = 'windrow-place';

/** me has the name and the roles of the user. The name is empty if the node requires no token. */
export const me = new Live((signal) => client.get('whoami', {}, signal), { every: 60_000 });

/** rolesOf lists roles with their namespaces. */
export function rolesOf(identity) {
  return identity.roles.map(({ role, namespaces }) =>
    namespaces[0] === '*' ? role : `${role} in ${namespaces.join(', ')}`,
  );
}

/** userOf returns the name under which somebody answers approvals. */
export const userOf = (identity) => (identity.person ? identity.name : `token:${identity.name}`);

/** signIn opens the page of the provider. Afterwards, the user is at the same place again. */
export function signIn() {
  sessionStorage.setItem(PLACE, location.hash);
  client.useToken('');
  location.assign('signin');
}

/** returnToPlace continues where the user was before the sign-in. */
export function returnToPlace() {
  const place = sessionStorage.getItem(PLACE);
  sessionStorage.removeItem(PLACE);
  if (place && !location.hash) location.replace(place);
}

/** signOut ends the sign-in, or forgets the token of this tab. */
export async function signOut() {
  await client.post('signout', {});
  client.useToken('');
  location.reload();
}
