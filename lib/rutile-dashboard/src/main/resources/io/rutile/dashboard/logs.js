// Log search across one server or all of them, newest first.
import { field, h } from './dom.js';
import { get } from './server.js';
import { allServers } from './servers.js';
import { Table } from './table.js';
import { badge, timeOfDay } from './widgets.js';

const MINUTE = 60_000;
const SPANS = [[60, 'last hour'], [10, 'last 10 minutes'], [1440, 'last day'], [10080, 'last week']];
const LEVELS = ['info', 'warn', 'error', 'debug'];
const STYLES = { warn: 'busy', error: 'bad', critical: 'bad' };
const SHOWN = 500;

export async function showLogs(section, visit) {
  const text = h('input', { type: 'search', id: 'words', placeholder: 'search terms', spellcheck: 'false' });
  const level = h('select', { 'aria-label': 'Minimum level' }, LEVELS.map((name) => h('option', { value: name }, `${name} and above`)));
  const span = h('select', { 'aria-label': 'Time range' }, SPANS.map(([minutes, title]) => h('option', { value: minutes }, title)));
  const errors = h('p', { class: 'quiet', role: 'status' });
  const table = new Table('Log lines', [
    { title: 'Time', cell: (line) => timeOfDay(line.time) },
    { title: 'Server', cell: (line) => h('span', { class: 'whole' }, line.server) },
    { title: 'Level', cell: (line) => badge(line.level, STYLES[line.level]) },
    { title: 'Message', cell: (line) => h('code', {}, line.message) },
  ], 'No matching log lines.');
  const servers = await allServers(visit.about);
  const search = () => visit.attempt(async () => {
    const query = new URLSearchParams({ from: Date.now() - span.value * MINUTE, level: level.value, text: text.value });
    const failures = new Map();
    const found = await Promise.all(servers.map(([server, path]) =>
      get(`${path}/logs?${query}`).then((lines) => lines.map((line) => ({ server, ...line })), (failure) => {
        const why = failure.message.replace(/^\S+ returned \d+: /, '');
        failures.set(why, [...(failures.get(why) || []), server]);
        return [];
      })));
    errors.textContent = [...failures].map(([why, names]) => `${names.join(', ')}: ${why}`).join(' · ');
    table.show(found.flat().sort((a, b) => b.time - a.time).slice(0, SHOWN));
  });
  section.append(h('form', {
    class: 'controls',
    submit: (event) => {
      event.preventDefault();
      search();
    },
  }, field('Find', text), level, span, h('button', { type: 'submit' }, 'Search')), errors, table.element);
  level.addEventListener('change', search);
  span.addEventListener('change', search);
  return search();
}
