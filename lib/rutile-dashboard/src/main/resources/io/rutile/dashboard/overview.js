// The cluster overview: stores, load history and recent events.
import { h, update } from './dom.js';
import { eventTable } from './events.js';
import { bytes, count, parseBytes, seconds } from './format.js';
import { health, isLost, isStale, serverMillis } from './health.js';
import { Load } from './load.js';
import { get, poll } from './server.js';
import { Table } from './table.js';
import { badge, tile } from './widgets.js';

const SECONDS = 5;
const EVENTS_SHOWN = 8;
const CONDITIONS = {
  up: ['Up', 'good'],
  down: ['Down', 'bad'],
  starting: ['Starting', 'busy'],
  'disk-slow': ['Slow disk', 'busy'],
  'disk-stalled': ['Stalled disk', 'bad'],
};

/** The health probe's result, plus PD's own state if it is not Up: that one drives scheduling, but changes later. */
function state({ store }) {
  const [text, style] = CONDITIONS[health.stores[store.id]] || ['Unknown'];
  const differs = store.state_name !== text && store.state_name !== 'Up' && !isStale();
  return h('span', { class: 'whole', 'data-store': store.id }, badge(text, style),
    differs ? h('small', { class: 'aside' }, `for scheduling: ${store.state_name}`) : null);
}

function space({ status }) {
  const capacity = parseBytes(status.capacity);
  const used = parseBytes(status.used_size);
  const taken = capacity - parseBytes(status.available);
  return h('div', { class: 'space' },
    h('meter', {
      min: 0, max: capacity || 1, value: taken, high: capacity * 0.8, optimum: 0, 'aria-label': `${bytes(taken)} of disk space used`,
    }),
    h('span', {}, capacity ? `${bytes(used)} data · ${bytes(capacity - taken)} of ${bytes(capacity)} free` : 'no heartbeat yet'));
}

function labels({ store }) {
  return (store.labels || []).map(({ key, value }) => `${key}=${value}`).join(', ') || '–';
}

function age(millis) {
  return seconds(Math.max(1, Math.round((serverMillis() - millis) / 1000)));
}

function scrub(last) {
  if (!last) return '–';
  if (last.running) return `${last.percent}% done`;
  return last.finished_millis ? `${age(last.finished_millis)} ago` : 'never';
}

const COLUMNS = [
  { title: 'Store', sort: (row) => row.store.id, cell: ({ store }) => `${store.id}` },
  { title: 'State', sort: (row) => health.stores[row.store.id] || '', cell: state },
  { title: 'Address', sort: (row) => row.store.address, cell: ({ store }) => h('span', {}, store.address, ' ', h('a', { href: `#/profile?store=${store.id}`, 'aria-label': `Flame graph of store ${store.id}` }, 'flame graph')) },
  { title: 'Labels', cell: labels },
  { title: 'Disk', sort: (row) => parseBytes(row.status.used_size), cell: space },
  { title: 'Leaders', number: true, sort: (row) => row.status.leader_count, cell: ({ status }) => count(status.leader_count) },
  { title: 'Regions', number: true, sort: (row) => row.status.region_count, cell: ({ status }) => count(status.region_count) },
  { title: 'Uptime', number: true, sort: ({ store }) => -store.start_timestamp, cell: ({ store }) => (store.start_timestamp && !isLost(store.id) ? age(store.start_timestamp * 1000) : '–') },
  { title: 'Scrubbed', number: true, cell: ({ store }) => scrub(health.scrubs?.[store.id]) },
  { title: 'Heartbeat', number: true, cell: ({ store }) => (store.last_heartbeat ? `${age(Number(store.last_heartbeat) / 1e6)} ago` : 'never') },
];

function affected(kind) {
  return health.findings.filter((finding) => finding.kind === kind).reduce((sum, { regions }) => sum + regions, 0);
}

function clusterTiles(stores) {
  const size = (field) => bytes(stores.reduce((sum, { status }) => sum + parseBytes(status[field]), 0));
  // Stores can share a disk, so a sum would overstate it.
  const available = stores.filter(({ status }) => parseBytes(status.capacity)).map(({ status }) => parseBytes(status.available));
  const up = Object.keys(health.stores).filter((id) => !isLost(id) && health.stores[id] !== 'unknown').length;
  const [unavailable, underReplicated] = ['regions-unavailable', 'regions-under-replicated'].map(affected);
  const regions = unavailable ? `${count(unavailable)} unavailable` : underReplicated ? `${count(underReplicated)} under-replicated` : 'fully replicated';
  return [
    tile('Stores', isStale() ? '?' : `${count(up)} of ${count(Object.keys(health.stores).length)}`, 'up'),
    tile('Regions', isStale() ? '?' : count(health.regions), isStale() ? 'unknown' : regions),
    tile('Data', size('used_size'), 'all replicas'),
    tile('Free', available.length ? bytes(Math.min(...available)) : '–', 'on the fullest store'),
  ];
}

function members(list, leader) {
  return list.map((member) =>
    h('li', {}, badge(member.health ? (member.name === leader ? 'leader' : 'healthy') : 'unreachable', member.health ? 'good' : 'bad'),
      ' ', member.name, ' ', h('span', { class: 'quiet' }, member.client_urls.join(', '))));
}

export function showOverview(section, visit) {
  const { signal } = visit;
  const tiles = h('dl', { class: 'tiles' });
  const table = new Table('Stores', COLUMNS, 'No store has joined yet.');
  const group = h('ul', { class: 'members' });
  const load = new Load(visit);
  const events = eventTable();
  let stores = null;
  section.append(tiles, h('h2', {}, 'Stores'), table.element, load.element,
    h('p', { class: 'quiet note' }, 'Dotted lines mark starts and elections.'),
    h('div', { class: 'heading' }, h('h2', {}, 'Latest events'), h('a', { href: '#/events' }, 'All events')), events.element,
    h('h2', {}, 'PD members'), group);
  const draw = () => {
    if (!stores) return;
    update(tiles, [...clusterTiles(stores), ...load.tiles()]);
    table.show(stores);
  };
  const refreshStores = async () => {
    const cluster = await get('/pd/api/v1/cluster/status');
    stores = cluster.is_initialized || cluster.raft_bootstrap_time ? (await get('/pd/api/v1/stores')).stores : [];
    await load.refresh(await get('/dashboard/api/events?type=start&type=election'));
    draw();
  };
  // These need no leader, so they are polled separately.
  const refreshMembers = async () => {
    events.show(await get(`/dashboard/api/events?limit=${EVENTS_SHOWN}`));
    const [list, { leader }] = await Promise.all([get('/pd/api/v1/health'), get('/pd/api/v1/members')]);
    update(group, members(list, leader && leader.name));
  };
  health.addEventListener('change', draw, { signal });
  [refreshStores, refreshMembers].forEach((refresh) => poll(SECONDS, signal, () => visit.attempt(refresh)));
}
