// Flame graphs of a running server's CPU time, allocations or lock contention.
import { h } from './dom.js';
import { chooseServer } from './servers.js';

const KINDS = [['cpu', 'CPU time'], ['alloc', 'allocated memory'], ['lock', 'lock contention']];
const SECONDS = [10, 5, 20];

export async function showProfile(section, visit) {
  const kind = h('select', { 'aria-label': 'Profile type' }, KINDS.map(([value, text]) => h('option', { value }, text)));
  const seconds = h('select', { 'aria-label': 'Duration' }, SECONDS.map((value) => h('option', { value }, `${value} seconds`)));
  const start = h('button', { type: 'submit' }, 'Record');
  const status = h('p', { role: 'status', class: 'quiet' }, 'Profiling slows the server down by about one percent.');
  const container = h('div', {});
  let path = '';
  const record = () => {
    const address = (format) => `${path}/profile?seconds=${seconds.value}&event=${kind.value}&format=${format}`;
    const frame = h('iframe', { class: 'flame', title: 'Flame graph', sandbox: 'allow-scripts allow-modals', src: address('html') });
    start.disabled = true;
    status.textContent = `Recording for ${seconds.value} seconds …`;
    frame.addEventListener('load', () => {
      start.disabled = false;
      status.replaceChildren('Click a frame to zoom in. Record a new profile as a file: ',
        h('a', { href: address('svg'), download: 'profile.svg' }, 'SVG'), ' · ',
        h('a', { href: address('pprof'), download: 'profile.pb' }, 'pprof'));
    });
    container.replaceChildren(frame);
  };
  const controls = h('form', {
    class: 'controls',
    submit: (event) => {
      event.preventDefault();
      record();
    },
  }, kind, seconds, start);
  section.append(controls, status, container);
  await chooseServer(controls, visit, (chosen) => {
    path = chosen;
  });
  if (visit.parameters.has('store')) {
    record(); // opened from a store's flame graph link
  }
}
