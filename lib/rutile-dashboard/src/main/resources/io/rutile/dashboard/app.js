// The page's shell: server identity, routing between sections, and the error banner.
import { h, update } from './dom.js';
import { get } from './server.js';
import { showBackups } from './backups.js';
import { showEvents } from './events.js';
import { showFeeds } from './feeds.js';
import { watchHealth } from './health.js';
import { showHotSpots } from './hot.js';
import { showLogs } from './logs.js';
import { showOperators } from './operators.js';
import { showOverview } from './overview.js';
import { showProfile } from './profile.js';
import { showRegions } from './regions.js';
import { showSettings } from './settings.js';
import { showSlowRequests } from './slow.js';
import { showStore } from './store.js';

/** The sections for each kind of server: the path after #/, the title and the render function. */
const SECTIONS = {
  pd: [
    ['', 'Overview', showOverview],
    ['events', 'Events', showEvents],
    ['hot', 'Hotspots', showHotSpots],
    ['regions', 'Regions', showRegions],
    ['operators', 'Operators', showOperators],
    ['slow', 'Slow requests', showSlowRequests],
    ['backups', 'Backups', showBackups],
    ['feeds', 'Changefeeds', showFeeds],
    ['settings', 'Settings', showSettings],
    ['logs', 'Logs', showLogs],
    ['profile', 'Flame graph', showProfile],
  ],
  store: [
    ['', 'Overview', showStore],
    ['slow', 'Slow requests', showSlowRequests],
    ['feeds', 'Changefeeds', showFeeds],
    ['settings', 'Settings', showSettings],
    ['logs', 'Logs', showLogs],
    ['profile', 'Flame graph', showProfile],
  ],
};

const THEMES = ['auto', 'light', 'dark'];
const main = document.getElementById('main');
const notice = document.getElementById('notice');
let about;
let navigation = new AbortController();

/** Shows a failure in the banner, or hides the banner if it is null. */
function showError(failure) {
  notice.hidden = !failure;
  notice.textContent = failure ? failure.message : '';
}

/** The context passed to a section: its URL parameters, a signal that aborts on navigation, and an error handler. */
function visit(parameters, signal) {
  return {
    about,
    parameters,
    signal,
    /** Runs `work`, showing a failure in the banner until a later attempt succeeds. */
    async attempt(work) {
      try {
        await work();
        if (!signal.aborted) showError(null);
      } catch (failure) {
        if (!signal.aborted) showError(failure);
      }
    },
  };
}

function open() {
  const [path, query = ''] = location.hash.replace(/^#\/?/, '').split('?');
  const sections = SECTIONS[about.kind];
  const [name, title, show] = sections.find(([known]) => known === path) || sections[0];
  navigation.abort();
  navigation = new AbortController();
  showError(null);
  document.body.dataset.section = name || 'overview';
  document.title = `${title} · Rutile`;
  update(document.getElementById('tabs'), sections.map(([known, text]) =>
    h('a', { href: `#/${known}`, 'aria-current': known === name && 'page' }, text)));
  const section = h('section', {}, h('h1', {}, title));
  main.replaceChildren(section);
  const { signal } = navigation;
  const visited = visit(new URLSearchParams(query), signal);
  Promise.resolve(show(section, visited)).catch((failure) => signal.aborted || showError(failure));
}

function chooseTheme(theme) {
  document.documentElement.dataset.theme = theme;
  document.getElementById('theme').textContent = `Theme: ${theme}`;
  localStorage.setItem('theme', theme);
  window.dispatchEvent(new Event('theme'));
}

async function start() {
  const stored = localStorage.getItem('theme');
  chooseTheme(THEMES.includes(stored) ? stored : 'auto');
  document.getElementById('theme').addEventListener('click', () =>
    chooseTheme(THEMES[(THEMES.indexOf(document.documentElement.dataset.theme) + 1) % THEMES.length]));
  try {
    about = await get('/dashboard/api/about');
  } catch (failure) {
    showError(failure);
    return;
  }
  document.getElementById('identity').textContent =
    about.kind === 'pd' ? `${about.name} · cluster ${about.cluster_id} · ${about.release}` : `store ${about.id} · ${about.address} · ${about.release}`;
  if (about.kind === 'pd') watchHealth(document.getElementById('alerts'), document.getElementById('status'));
  window.addEventListener('hashchange', () => {
    open();
    main.focus();
  });
  open();
}

start();
