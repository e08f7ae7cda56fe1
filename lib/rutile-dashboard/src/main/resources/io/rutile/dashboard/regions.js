// The region list: in key order, by traffic, by health problem, or by search.
import { field, h } from './dom.js';
import { bytes, count, digits } from './format.js';
import { health, isLost } from './health.js';
import { keyText, typedKey } from './keys.js';
import { get } from './server.js';
import { Table } from './table.js';
import { badge } from './widgets.js';

const PAGE = 50;
const MIB = 1024 * 1024;
const REGIONS = '/pd/api/v1/regions';
const REGION = '/pd/api/v1/region';

/** The views: a path below PD's region API or a kind of finding, and its title. */
const CHOICES = [
  ['key', 'in key order'],
  ['regions-unavailable', 'unavailable'],
  ['regions-electing', 'waiting for a leader'],
  ['regions-under-replicated', 'under-replicated'],
  ['writeflow', 'top write flow'],
  ['readflow', 'top read flow'],
  ['size', 'largest'],
  ['check/miss-peer', 'missing replicas'],
  ['check/down-peer', 'down replicas'],
  ['check/pending-peer', 'pending replicas'],
];

function leaderOf(region) {
  return region.leader && region.leader.store_id ? region.leader.store_id : 0;
}

function replicas(region) {
  const down = (region.down_peers || []).map(({ peer }) => peer.id);
  const pending = (region.pending_peers || []).map((peer) => peer.id);
  const failed = region.peers.filter((peer) => isLost(peer.store_id));
  return h('span', { class: 'peers' }, region.peers.map((peer) => {
    const leads = peer.store_id === leaderOf(region);
    const note = isLost(peer.store_id) || down.includes(peer.id) ? 'down' : pending.includes(peer.id) ? 'pending' : peer.is_learner ? 'learner' : leads ? 'leader' : '';
    const style = note === 'down' ? 'bad' : note === 'pending' ? 'busy' : leads && !failed.length ? 'good' : 'quiet';
    return badge(note ? `${peer.store_id} · ${note}` : `${peer.store_id}`, style);
  }));
}

const COLUMNS = [
  { title: 'Region', sort: (region) => region.id, cell: (region) => `${region.id}` },
  { title: 'Start key', cell: (region) => h('code', {}, keyText(region.start_key)) },
  { title: 'End key', cell: (region) => h('code', {}, keyText(region.end_key, true)) },
  { title: 'Stores', cell: replicas },
  { title: 'Size', number: true, sort: (region) => region.approximate_size, cell: (region) => bytes(region.approximate_size * MIB) },
  { title: 'Keys', number: true, sort: (region) => region.approximate_keys, cell: (region) => count(region.approximate_keys) },
  { title: 'Written', number: true, sort: (region) => region.written_bytes, cell: (region) => flow(region.written_bytes) },
  { title: 'Read', number: true, sort: (region) => region.read_bytes, cell: (region) => flow(region.read_bytes) },
];

/** Traffic since the previous heartbeat, usually a minute earlier. */
function flow(amount) {
  return amount ? bytes(amount) : digits(0);
}

/** The regions that have this ID or contain this key. */
async function find(text) {
  const found = [];
  if (/^\d+$/.test(text)) {
    found.push(await get(`${REGION}/id/${text}`));
  }
  const { regions } = await get(`${REGIONS}/key?limit=20`);
  const key = typedKey(text, regions.map((region) => region.start_key));
  found.push(await get(`${REGION}/key/${key}?format=hex`));
  return found.filter((region, at) => region && found.findIndex((other) => other && other.id === region.id) === at);
}

export function showRegions(section, visit) {
  const shown = visit.parameters.get('show') || 'key';
  const choice = h('select', { id: 'choice' }, CHOICES.map(([path, text]) => h('option', { value: path, selected: path === shown }, text)));
  const wanted = h('input', { id: 'wanted', type: 'search', placeholder: 'key or id', autocomplete: 'off', spellcheck: 'false', value: visit.parameters.get('find') || '' });
  const more = h('button', { type: 'button', hidden: true }, 'Show more');
  const table = new Table('Regions', COLUMNS, 'No regions found.');
  let rows = [];

  const load = (from) => visit.attempt(async () => {
    const text = wanted.value.trim();
    if (text) {
      rows = await find(text);
      more.hidden = true;
    } else {
      const query = choice.value === 'key' ? `?format=hex&limit=${PAGE}&key=${from}` : `?limit=${PAGE}`;
      const { regions } = await get(choice.value.startsWith('regions-') ? `/dashboard/api/findings/${choice.value}/regions` : `${REGIONS}/${choice.value}${query}`);
      rows = from ? rows.concat(regions) : regions;
      more.hidden = choice.value !== 'key' || regions.length < PAGE || !regions.at(-1).end_key;
    }
    table.show(rows);
  });

  choice.addEventListener('change', () => {
    wanted.value = '';
    load('');
  });
  more.addEventListener('click', () => load(rows.at(-1).end_key));
  section.append(
    h('form', {
      class: 'controls',
      submit: (event) => {
        event.preventDefault();
        load('');
      },
    },
    field('Show', choice), field('Find', wanted), h('button', { type: 'submit' }, 'Find')),
    h('p', { class: 'quiet' }, 'Traffic is taken from the latest region heartbeat, which usually covers one minute.'),
    table.element, more);
  health.addEventListener('change', () => rows.length && table.show(rows), { signal: visit.signal });
  const at = visit.parameters.get('at');
  load(at || '');
}
