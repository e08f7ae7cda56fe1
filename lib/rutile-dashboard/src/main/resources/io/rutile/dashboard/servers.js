// Selects the servers that a section shows: this one or, on PD's dashboard, any store too.
import { field, h } from './dom.js';
import { health } from './health.js';
import { get } from './server.js';

const API = '/dashboard/api';

/** The stores that have a status address, as [name, path, id]. There are none until the first has joined. */
async function stores() {
  const known = await get('/pd/api/v1/stores').catch(() => ({ stores: [] }));
  return known.stores.filter(({ store }) => store.status_address).map(({ store: { id } }) => [`store ${id}`, pathOfStore(id), id]);
}

/** The servers whose logs and profiles are available here. On a store's dashboard, that is only the store. */
export async function allServers(about) {
  if (about.kind === 'store') {
    return [['this store', API]];
  }
  const { members } = await get('/pd/api/v1/members');
  return [...members.map(({ name }) => [`PD ${name}`, `${API}/members/${encodeURIComponent(name)}`]), ...await stores()];
}

/** The path at which PD serves a store's JSON API. */
function pathOfStore(id) {
  return `${API}/stores/${id}`;
}

/** The rows of one JSON page from every store, or on a store's own dashboard from that store. */
export class StoreRows {
  constructor(about, page) {
    this.about = about;
    this.page = page;
    /** Names the stores whose rows are missing. */
    this.problems = h('p', { class: 'missing', role: 'status', hidden: true });
  }

  async fetch() {
    const servers = this.about.kind === 'store' ? [['this store', API, this.about.id]] : await stores();
    const missing = [];
    const rows = await Promise.all(servers.map(async ([name, path, store]) => {
      const found = health.stores[store] === 'down' ? null : await get(`${path}/${this.page}`).catch(() => null);
      if (!found) missing.push(name);
      return (found || []).map((row) => ({ store, ...row }));
    }));
    this.problems.hidden = !missing.length;
    this.problems.textContent = `Incomplete: no data from ${missing.sort().join(', ')}.`;
    return rows.flat();
  }
}

/**
 * Prepends a server selector to `controls`, and calls `chosen` with the server's API path, immediately and after each
 * change. A store's own dashboard has no selector.
 *
 * @param self the label of a single entry for all PD members, if they are not listed individually
 */
export async function chooseServer(controls, visit, chosen, self) {
  if (visit.about.kind === 'store') {
    return chosen(API);
  }
  const wanted = visit.parameters.get('store');
  const servers = self ? [[self, API], ...await stores()] : await allServers(visit.about);
  const choice = h('select', { id: 'server' },
    servers.map(([name, path, id]) => h('option', { value: path, selected: id !== undefined && String(id) === wanted }, name)));
  controls.prepend(field('Server', choice));
  choice.addEventListener('change', () => chosen(choice.value));
  return chosen(choice.value);
}
