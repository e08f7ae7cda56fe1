// The first section: is the cluster well, and what do its stores hold?
import { h, update } from './dom.js';
import { bytes, count, parseBytes, seconds } from './format.js';
import { Load, loadTiles } from './load.js';
import { get, poll } from './server.js';
import { pathOfStore } from './servers.js';
import { Table } from './table.js';

const SECONDS = 5;
const STATES = { Up: 'good', Offline: 'busy', Disconnected: 'bad', Down: 'bad', Tombstone: 'quiet' };

export function badge(text, mood) {
  return h('span', { class: `badge ${mood || 'quiet'}` }, text);
}

export function tile(title, value, note) {
  return h('div', { class: 'tile' }, h('dt', {}, title), h('dd', {}, h('strong', {}, value), note ? h('small', {}, note) : null));
}

/** A share of something, as a bar with its figures. */
function space({ status }) {
  const capacity = parseBytes(status.capacity);
  const used = parseBytes(status.used_size);
  const taken = capacity - parseBytes(status.available);
  return h('div', { class: 'space' },
    h('meter', {
      min: 0, max: capacity || 1, value: taken, high: capacity * 0.8, optimum: 0, 'aria-label': `${bytes(taken)} of disk space used`,
    }),
    h('span', {}, capacity ? `${bytes(used)} data · ${bytes(capacity - taken)} free` : 'no heartbeat yet'));
}

function labels({ store }) {
  return (store.labels || []).map(({ key, value }) => `${key}=${value}`).join(', ') || '–';
}

const COLUMNS = [
  { title: 'Store', sort: (row) => row.store.id, cell: ({ store }) => `${store.id}` },
  { title: 'State', sort: (row) => row.store.state_name, cell: ({ store }) => badge(store.state_name, STATES[store.state_name]) },
  { title: 'Address', sort: (row) => row.store.address, cell: ({ store }) => h('span', {}, store.address, ' ', h('a', { href: `#/profile?store=${store.id}`, 'aria-label': `Flame graph of store ${store.id}` }, 'flame graph')) },
  { title: 'Labels', cell: labels },
  { title: 'Disk', sort: (row) => parseBytes(row.status.used_size), cell: space },
  { title: 'Leaders', number: true, sort: (row) => row.status.leader_count, cell: ({ status }) => count(status.leader_count) },
  { title: 'Regions', number: true, sort: (row) => row.status.region_count, cell: ({ status }) => count(status.region_count) },
  { title: 'Last heartbeat', number: true, cell: ({ store }) => (store.last_heartbeat ? heard(store) : 'never') },
];

/** How long ago, in steps of the heartbeat, so that the table stands still. */
function heard(store) {
  const silent = (Date.now() - Number(BigInt(store.last_heartbeat) / 1000000n)) / 1000;
  return silent < 20 ? 'now' : `${seconds(silent)} ago`;
}

function problems(health, stores) {
  const found = [
    [stores.filter(({ store }) => store.state_name === 'Down' || store.state_name === 'Disconnected').length, 'stores are disconnected or down', ''],
    [health.without_leader, 'regions have no leader', 'regions'],
    [health.miss_peer, `regions have fewer than ${health.replicas} replicas`, 'regions?show=check/miss-peer'],
    [health.down_peer, 'regions have a replica that is down', 'regions?show=check/down-peer'],
    [health.pending_peer, 'regions have a pending replica', 'regions?show=check/pending-peer'],
  ].filter(([number]) => number > 0);
  return found.length === 0
    ? [h('li', { class: 'good' }, 'Every region has a leader and all its replicas.')]
    : found.map(([number, what, path]) => h('li', { class: 'bad' }, h('a', { href: `#/${path}` }, `${count(number)} ${what}`)));
}

function sum(rows, value) {
  return rows.reduce((total, row) => total + value(row), 0);
}

function members(list, leader) {
  return list.map((member) =>
    h('li', {}, badge(member.health ? (member.name === leader ? 'leader' : 'healthy') : 'unreachable', member.health ? 'good' : 'bad'),
      ' ', member.name, ' ', h('span', { class: 'quiet' }, member.client_urls.join(', '))));
}

export function showStores(section, visit) {
  const tiles = h('dl', { class: 'tiles' });
  const state = h('ul', { class: 'state', 'aria-label': 'Cluster health' });
  const table = new Table('Stores', COLUMNS, 'No store has joined yet: start one with --pd and this address.');
  const group = h('ul', { class: 'members' });
  const load = new Load(visit.signal);
  section.append(state, tiles, load.element, h('h2', {}, 'Stores'), table.element, h('h2', {}, 'PD members'), group);
  poll(SECONDS, visit.signal, () => visit.attempt(async () => {
    const [well, { leader }] = await Promise.all([get('/pd/api/v1/health'), get('/pd/api/v1/members')]);
    update(group, members(well, leader && leader.name));
    const founded = await get('/pd/api/v1/cluster/status');
    if (!founded.is_initialized && !founded.raft_bootstrap_time) {
      update(state, [h('li', {}, 'The cluster has no stores yet.')]);
      table.show([]);
      return;
    }
    const [{ stores }, health] = await Promise.all([get('/pd/api/v1/stores'), get('/dashboard/api/health')]);
    const up = stores.filter(({ store }) => store.state_name === 'Up' && store.status_address);
    const silent = await load.ask(Object.fromEntries(up.map(({ store }) => [store.id, `${pathOfStore(store.id)}/load`])));
    update(state, [...problems(health, stores), ...[...silent.values()].map((message) => h('li', { class: 'busy' }, message))]);
    update(tiles, [
      tile('Stores', count(stores.length), `${stores.filter(({ store }) => store.state_name === 'Up').length} up`),
      tile('Regions', count(health.regions), `${health.replicas} replicas each`),
      tile('Data', bytes(sum(stores, ({ status }) => parseBytes(status.used_size))), 'all replicas'),
      tile('Free', bytes(sum(stores, ({ status }) => parseBytes(status.available))), 'on all disks'),
      ...loadTiles(load, tile),
    ]);
    table.show(stores);
  }));
}
