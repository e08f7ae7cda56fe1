// The server's settings, with their descriptions and defaults.
import { field, h } from './dom.js';
import { get } from './server.js';
import { chooseServer } from './servers.js';
import { Table } from './table.js';
import { badge } from './widgets.js';

const COLUMNS = [
  { title: 'Setting', sort: ({ key }) => key, cell: ({ key }) => h('code', {}, key) },
  { title: 'Value', cell: (item) => h('span', { class: differs(item) ? 'changed' : undefined }, item.value) },
  { title: 'Default', cell: (item) => item.default ?? 'depends on the machine' },
  { title: 'Description', cell: (item) => h('span', {}, item.about, item.about ? ' ' : '', h('span', { class: 'quiet' }, sentence(item.allowed))) },
  { title: 'Takes effect', cell: (item) => (item.online ? badge('online', 'good') : badge('on restart')) },
];

function sentence(text) {
  return text ? `${text[0].toUpperCase()}${text.slice(1)}.` : '';
}

function differs(item) {
  return item.default !== null && item.default !== item.value;
}

export async function showSettings(section, visit) {
  const text = h('input', { type: 'search', id: 'filter', placeholder: 'name or description', spellcheck: 'false' });
  const changed = h('input', { type: 'checkbox', id: 'changed' });
  const table = new Table('Settings', COLUMNS, 'No matching settings.');
  const controls = h('div', { class: 'controls' });
  let items = [];
  const draw = () => {
    const wanted = text.value.toLowerCase();
    table.show(items.filter((item) => (!changed.checked || differs(item)) && `${item.key} ${item.about}`.toLowerCase().includes(wanted)));
  };
  const load = (server) => visit.attempt(async () => {
    items = await get(`${server}/settings`);
    draw();
  });
  text.addEventListener('input', draw);
  changed.addEventListener('change', draw);
  controls.append(field('Find', text), h('label', { class: 'field' }, changed, 'only non-default values'));
  section.append(controls, table.element);
  await chooseServer(controls, visit, load, 'all PD members');
}
