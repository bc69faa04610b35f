// The fragment of the URL defines what is shown: #/SECTION/ID?filters. So you
// can share a link to it.

// Parameters that apply to every view.
const SHARED = ['ns', 'range', 'since', 'until'];
// Parameters that only apply to one object. They are dropped when another one
// is shown. All other parameters are filters of the section.
const OWN = ['view', 'at', 'node', 'only', 'from', 'to', 'version', 'file', 'find'];

class Route {
  section = $state('home');
  id = $state('');
  /** @type {Record<string, string>} */
  query = $state({});
  // Every request reads it. As a derived value, it restarts no effects when other parameters change.
  namespace = $derived(this.query.ns || 'default');

  constructor() {
    this.read();
    addEventListener('hashchange', () => this.read());
  }

  read() {
    const [path, search = ''] = location.hash.replace(/^#\/?/, '').split('?');
    const [section, id = ''] = path.split('/');
    this.section = section || 'home';
    this.id = decodeURIComponent(id);
    const query = Object.fromEntries(new URLSearchParams(search));
    if (JSON.stringify(query) !== JSON.stringify(this.query)) this.query = query;
  }

  /**
   * href returns the URL of a section or object. It keeps the shared parameters,
   * and the filters within a section. An empty value in change removes one.
   */
  href(section, id = '', change = {}) {
    const query = new URLSearchParams();
    const stays = (k) => section === this.section && (id === this.id || !OWN.includes(k));
    const now = Object.entries(this.query).filter(([k]) => SHARED.includes(k) || stays(k));
    for (const [k, v] of Object.entries({ ...Object.fromEntries(now), ...change })) if (v) query.set(k, v);
    const search = query.size ? `?${query}` : '';
    return `#/${section}${id ? `/${encodeURIComponent(id)}` : ''}${search}`;
  }

  /**
   * go shows another section or object. With replace, it adds no entry to the
   * browser's history.
   */
  go(section, id = '', change = {}, replace = false) {
    const href = this.href(section, id, change);
    if (replace) {
      history.replaceState(null, '', href);
      this.read();
    } else {
      location.hash = href;
    }
  }
}

export const route = new Route();
