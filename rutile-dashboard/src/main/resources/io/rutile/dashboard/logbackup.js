// A banner above every section while log backup is not protecting recent writes.
import { h, update } from './dom.js';
import { get, poll } from './server.js';

const SECONDS = 10;

/** Headline, advice and mood for a task that needs attention. */
function diagnose({ paused, errors }) {
  if (errors.some(({ code }) => code === 'KV:LogBackup:GcPassedCheckpoint')) {
    return ['has stopped and cannot resume', 'Run rutile log-backup stop, start a new task in a new location, then take a full backup.', 'bad'];
  }
  if (paused) {
    return ['is paused', 'Run br log resume before GC passes the checkpoint.', errors.length ? 'bad' : 'busy'];
  }
  if (errors.every(({ code }) => code === 'KV:LogBackup:Lagging')) {
    return ['is lagging', 'It catches up once the cause is gone. GC is held back until then.', 'busy'];
  }
  return ['is failing', 'Fix the cause; the stores keep retrying. GC is held back until then.', 'bad'];
}

function banner(task) {
  const [state, advice, mood] = diagnose(task);
  const reach = task.checkpoint_millis
    ? `Writes after ${new Date(task.checkpoint_millis).toISOString()} cannot be restored from the log.`
    : 'Nothing can be restored from the log yet.';
  return h('div', { class: `banner ${mood}` },
    h('p', {}, h('strong', {}, `Log backup "${task.name}" ${state}.`), ` ${reach} ${advice}`),
    h('ul', {}, task.errors.map((error) => h('li', {}, `Store ${error.store_id}: ${error.message}`))));
}

/** Keeps `place` up to date for as long as the page is open. */
export function watchLogBackup(place) {
  return poll(SECONDS, new AbortController().signal, async () => {
    // The open section reports a PD that does not answer; the last known state stays meanwhile.
    const tasks = await get('/dashboard/api/log-backup').catch(() => null);
    if (tasks) update(place, tasks.filter((task) => task.paused || task.errors.length).map(banner));
  });
}
