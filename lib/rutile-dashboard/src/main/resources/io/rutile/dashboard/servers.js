// Which server a section is about: this one, or on PD's page any store too.
import { field, h } from './dom.js';
import { health } from './health.js';
import { get } from './server.js';

const API = '/dashboard/api';

/** The stores that can be asked, as [name, path, id]. There are none before the first has joined. */
async function stores() {
  const known = await get('/pd/api/v1/stores').catch(() => ({ stores: [] }));
  return known.stores.filter(({ store }) => store.status_address).map(({ store: { id } }) => [`store ${id}`, pathOfStore(id), id]);
}

/** Every server whose logs and profiles this one can get: on a store's own page that one alone. */
export async function allServers(about) {
  if (about.kind === 'store') {
    return [['this store', API]];
  }
  const { members } = await get('/pd/api/v1/members');
  return [...members.map(({ name }) => [`PD ${name}`, `${API}/members/${encodeURIComponent(name)}`]), ...await stores()];
}

/** Where a store's JSON is on PD's page. */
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
 * Puts a choice of servers in front of `controls`, and calls `chosen` with the path below which the JSON is: at once,
 * and after each change. On a store's own page there is no choice.
 *
 * @param self what the members of PD have in common, when they are not to be chosen from one by one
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
