// The CDC streams that each store serves.
import { h } from './dom.js';
import { bytes, count, seconds } from './format.js';
import { serverMillis } from './health.js';
import { poll } from './server.js';
import { StoreRows } from './servers.js';
import { Table } from './table.js';
import { badge, regionLink } from './widgets.js';

const SECONDS = 3;
const LAGGING_SECONDS = 60;

function lag(feed) {
  return feed.resolved_millis ? Math.max(0, serverMillis() - feed.resolved_millis) / 1000 : 0;
}

function state(feed) {
  if (feed.scanning) return badge(`scanning ${count(feed.scanning)}`, 'busy');
  if (!feed.regions) return badge('idle');
  return lag(feed) > LAGGING_SECONDS ? badge('lagging', 'bad') : badge('streaming', 'good');
}

export function showFeeds(section, visit) {
  const source = new StoreRows(visit.about, 'feeds');
  const table = new Table('Changefeed streams', [
    { title: 'Store', sort: (feed) => feed.store, cell: (feed) => `${feed.store}` },
    { title: 'Stream', sort: (feed) => feed.id, cell: (feed) => `${feed.id}` },
    { title: 'State', cell: state },
    { title: 'Regions', number: true, sort: (feed) => feed.regions, cell: (feed) => count(feed.regions) },
    { title: 'Resolved ts lag', number: true, sort: lag, cell: (feed) => (feed.resolved_millis ? seconds(Math.max(lag(feed), 0.1)) : '–') },
    { title: 'Slowest region', number: true, cell: (feed) => regionLink(feed.slowest_region_id, visit.about) },
    { title: 'Unread', number: true, sort: (feed) => feed.buffered_bytes, cell: (feed) => bytes(feed.buffered_bytes) },
  ], 'No client is subscribed to changes.');
  section.append(
    h('p', { class: 'quiet' }, 'TiCDC and watching clients open a stream to each store that leads their regions. A growing lag usually means a long transaction in the slowest region; growing unread data means a slow client.'),
    source.problems, table.element);
  poll(SECONDS, visit.signal, () => visit.attempt(async () => table.show(await source.fetch())));
}
