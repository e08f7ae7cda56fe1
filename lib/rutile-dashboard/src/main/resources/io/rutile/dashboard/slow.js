// The latest slow requests of all stores.
import { h } from './dom.js';
import { count, seconds } from './format.js';
import { poll } from './server.js';
import { StoreRows } from './servers.js';
import { Table } from './table.js';
import { regionLink, timeOfDay } from './widgets.js';

const SECONDS = 5;
const SHOWN = 200;

export function showSlowRequests(section, visit) {
  const source = new StoreRows(visit.about, 'slow-requests');
  const table = new Table('Slow requests', [
    { title: 'Time', sort: (row) => row.millis, cell: (row) => timeOfDay(row.millis) },
    { title: 'Store', sort: (row) => row.store, cell: (row) => `${row.store}` },
    { title: 'Type', sort: (row) => row.type, cell: (row) => h('code', { class: 'whole' }, row.type) },
    { title: 'Region', sort: (row) => row.region_id, cell: (row) => regionLink(row.region_id, visit.about) },
    { title: 'Source', sort: (row) => row.source, cell: (row) => row.source || '–' },
    { title: 'Resource group', sort: (row) => row.resource_group, cell: (row) => row.resource_group || '–' },
    { title: 'Latency', number: true, sort: (row) => row.took_millis, cell: (row) => seconds(row.took_millis / 1000) },
    { title: 'Omitted before', number: true, cell: (row) => (row.omitted_before ? count(row.omitted_before) : '') },
  ], 'No slow requests.');
  section.append(
    h('p', { class: 'quiet' }, 'Requests slower than ', h('code', {}, 'slow-log-threshold'), ', and queries slower than ', h('code', {}, 'server.end-point-slow-log-threshold'),
      '. Each store records up to 10 per second, counts the rest as omitted, and keeps the latest 200 until it restarts.'),
    source.problems, table.element);
  poll(SECONDS, visit.signal, () => visit.attempt(async () =>
    table.show((await source.fetch()).sort((a, b) => b.millis - a.millis).slice(0, SHOWN))));
}
