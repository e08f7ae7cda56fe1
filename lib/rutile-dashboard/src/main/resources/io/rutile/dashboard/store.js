// The overview on a store's own dashboard.
import { h, update } from './dom.js';
import { count } from './format.js';
import { Load } from './load.js';
import { get, poll } from './server.js';
import { tile } from './widgets.js';

const SECONDS = 5;

export function showStore(section, visit) {
  const tiles = h('dl', { class: 'tiles' });
  const state = h('ul', { class: 'state' });
  const load = new Load(visit);
  section.append(state, tiles, load.element);
  poll(SECONDS, visit.signal, () => visit.attempt(async () => {
    const about = await get('/dashboard/api/about');
    await load.refresh();
    update(state, [about.serving
      ? h('li', { class: 'good' }, 'The store is ready.')
      : h('li', { class: 'bad' }, 'The store is not ready yet: ', h('a', { href: '/ready?verbose' }, 'show details'))]);
    update(tiles, [tile('Regions', count(about.regions), 'replicas on this store'), tile('Leaders', count(about.leaders), 'leaders on this store'), ...load.tiles()]);
  }));
}
