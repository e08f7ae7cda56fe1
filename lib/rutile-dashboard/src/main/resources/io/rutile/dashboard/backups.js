// Log backup tasks, recent snapshot backups, and the safe points with which they hold back GC.
import { h, update } from './dom.js';
import { bytes, count, seconds } from './format.js';
import { health, serverMillis } from './health.js';
import { get, poll } from './server.js';
import { StoreRows } from './servers.js';
import { Table } from './table.js';
import { badge, STYLES, timeOfDay } from './widgets.js';

const SECONDS = 3;
const LOGICAL_BITS = 18n;
const NEVER_SECONDS = 1e15;

function when(millis) {
  return millis ? timeOfDay(millis) : '–';
}

function age(millis) {
  return millis ? seconds(Math.max(1, Math.round((serverMillis() - millis) / 1000))) : '–';
}

function physicalMillis(timestamp) {
  return Number(BigInt(timestamp || 0) >> LOGICAL_BITS);
}

function taskState(task) {
  const finding = health.findings.find(({ kind, subject }) => kind === 'log-backup' && subject === task.name);
  if (!finding) return badge('running', 'good');
  return badge(task.paused ? 'paused' : finding.severity === 'critical' ? 'failing' : 'lagging', STYLES[finding.severity]);
}

const TASKS = [
  { title: 'Task', cell: (task) => task.name },
  { title: 'State', cell: taskState },
  { title: 'Logged since', cell: (task) => when(task.start_millis) },
  { title: 'Restorable up to', cell: (task) => when(task.checkpoint_millis) },
  { title: 'Lag', number: true, cell: (task) => age(task.checkpoint_millis || task.start_millis) },
  { title: 'Errors', cell: (task) => h('div', {}, task.errors.length ? task.errors.map((error) => h('div', {}, `Store ${error.store_id}: ${error.message}`)) : '–') },
];

/** Each store reports its own share of a backup. */
function merge(shares) {
  const backups = Map.groupBy(shares, (share) => `${share.snapshot_millis} ${share.incremental} ${share.destination}`);
  return [...backups.values()].map((group) => ({
    ...group[0],
    stores: group.length,
    started_millis: Math.min(...group.map((share) => share.started_millis)),
    updated_millis: Math.max(...group.map((share) => share.updated_millis)),
    running: group.some((share) => share.running),
    files: group.reduce((sum, share) => sum + share.files, 0),
    bytes: group.reduce((sum, share) => sum + share.bytes, 0),
    error: group.find((share) => share.error)?.error,
  })).sort((a, b) => b.started_millis - a.started_millis);
}

function backupState({ running, error }) {
  return h('div', {}, running ? badge('exporting', 'busy') : error ? badge('error', 'bad') : badge('exported'), error ? h('small', { class: 'aside' }, error) : null);
}

const BACKUPS = [
  { title: 'Started', sort: (backup) => backup.started_millis, cell: (backup) => when(backup.started_millis) },
  { title: 'Destination', cell: (backup) => h('code', {}, backup.destination) },
  { title: 'Type', cell: (backup) => (backup.incremental ? 'incremental' : 'full') },
  { title: 'State', cell: backupState },
  { title: 'Data as of', cell: (backup) => when(backup.snapshot_millis) },
  { title: 'Stores', number: true, cell: (backup) => count(backup.stores) },
  { title: 'Files', number: true, cell: (backup) => count(backup.files) },
  { title: 'Size', number: true, sort: (backup) => backup.bytes, cell: (backup) => bytes(backup.bytes) },
  { title: 'Duration', number: true, cell: (backup) => seconds(Math.max(1, backup.updated_millis - backup.started_millis) / 1000) },
];

const HOLDS = [
  { title: 'Service', cell: (hold) => h('code', {}, hold.service_id) },
  { title: 'Holds GC at', cell: (hold) => when(physicalMillis(hold.safe_point)) },
  { title: 'Age', number: true, cell: (hold) => age(physicalMillis(hold.safe_point)) },
  { title: 'Expires', cell: (hold) => (Number(hold.expired_at) > NEVER_SECONDS ? 'never' : when(hold.expired_at * 1000)) },
];

export function showBackups(section, visit) {
  const tasks = new Table('Log backup tasks', TASKS, 'No log backup task. Point-in-time recovery needs one: rutile log-backup start.');
  const source = new StoreRows(visit.about, 'backups');
  const backups = new Table('Snapshot backups', BACKUPS, 'No backup since the stores started.');
  const safePoint = h('p', { class: 'quiet' });
  const holds = new Table('Service safe points', HOLDS, 'No service holds back GC.');
  section.append(
    h('h2', {}, 'Log backup'), tasks.element,
    h('h2', {}, 'Snapshot backups'),
    h('p', { class: 'quiet' }, 'What the stores have exported since they started. To know that a backup is complete, check the exit code of the backup command, or verify the backup.'),
    source.problems, backups.element,
    h('h2', {}, 'GC'), safePoint, holds.element);
  poll(SECONDS, visit.signal, () => visit.attempt(async () => {
    tasks.show(await get('/dashboard/api/log-backup'));
    const gc = await get('/pd/api/v1/gc/safepoint');
    const millis = physicalMillis(gc.gc_safe_point);
    update(safePoint, [h('span', {}, millis ? ['The GC safe point is ', timeOfDay(millis), `, ${age(millis)} ago.`] : 'GC has not run yet.')]);
    holds.show((gc.service_gc_safe_points || []).filter((hold) => hold.service_id !== 'gc_worker'));
    backups.show(merge(await source.fetch()));
  }));
}
