// PD's running and recently finished operators.
import { h } from './dom.js';
import { seconds } from './format.js';
import { get, poll } from './server.js';
import { Table } from './table.js';
import { badge, timeOfDay } from './widgets.js';

const SECONDS = 5;
const RECORDS = 100;
const STYLES = { SUCCESS: 'good', RUNNING: 'busy', TIMEOUT: 'bad' };

const COLUMNS = [
  { title: 'Region', sort: (operator) => operator.region_id, cell: (operator) => h('a', { href: `#/regions?find=${operator.region_id}` }, `${operator.region_id}`) },
  { title: 'Type', sort: (operator) => operator.desc, cell: (operator) => operator.desc },
  { title: 'State', sort: (operator) => operator.status, cell: (operator) => badge(operator.status.toLowerCase(), STYLES[operator.status]) },
  { title: 'Steps', cell: (operator) => operator.steps.join(' → ') },
  { title: 'Duration', number: true, sort: (operator) => operator.running_ms, cell: (operator) => seconds(operator.running_ms / 1000) },
];

export function showOperators(section, visit) {
  const running = new Table('Running operators', COLUMNS, 'No operators are running.');
  const ended = new Table('Recently finished operators', [{ title: 'Finished', sort: (operator) => operator.end_time_ms, cell: (operator) => timeOfDay(operator.end_time_ms) }, ...COLUMNS, { title: 'Reason', cell: (operator) => operator.end_reason || '–' }], 'No operators have finished recently.');
  section.append(h('h2', {}, 'Running'), running.element, h('h2', {}, 'Recently finished'), ended.element);
  poll(SECONDS, visit.signal, () => visit.attempt(async () => {
    const [now, before] = await Promise.all([get('/pd/api/v1/operators?object'), get('/pd/api/v1/operators/records')]);
    running.show(now);
    ended.show(before.sort((a, b) => b.end_time_ms - a.end_time_ms).slice(0, RECORDS));
  }));
}
