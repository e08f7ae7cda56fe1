// The cluster's timeline: problems, starts, elections and operators.
import { h } from './dom.js';
import { get, poll } from './server.js';
import { Table } from './table.js';
import { badge, STYLES, select, timeOfDay } from './widgets.js';

const SECONDS = 5;
const LIMIT = 2000;
const FILTERS = [
  ['', 'all events'],
  ['&type=critical&type=warning&type=ended', 'problems'],
  ['&type=start&type=removal', 'starts and removals'],
  ['&type=election', 'elections'],
  ['&type=operator', 'operators'],
];

export function eventTable() {
  const table = new Table('Events', [
    { title: 'Time', cell: ({ millis }) => timeOfDay(millis) },
    { title: 'Type', cell: ({ type }) => badge(type, type === 'ended' ? 'good' : STYLES[type]) },
    { title: 'Event', cell: ({ text }) => text },
  ], 'No events yet.');
  table.element.classList.add('events');
  return table;
}

export function showEvents(section, visit) {
  const filter = select('Type of event', FILTERS);
  const table = eventTable();
  section.append(h('div', { class: 'controls' }, filter), table.element,
    h('p', { class: 'quiet' }, 'PD keeps the latest 1,000 operator events and 1,000 others.'));
  const load = () => visit.attempt(async () => table.show(await get(`/dashboard/api/events?limit=${LIMIT}${filter.value}`)));
  filter.addEventListener('change', load);
  poll(SECONDS, visit.signal, load);
}
