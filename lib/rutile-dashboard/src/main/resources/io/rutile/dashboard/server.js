// Requests to the server that the page was loaded from.

const TIMEOUT_MILLIS = 60_000;
/** Browsers open six connections to a server. Requests that wait for a frozen store must leave some to the health poll. */
const CONCURRENT = 4;
/** With this, a PD member lists the members even while there is no leader, and does not wait for an election. */
const HEADERS = { 'PD-Allow-follower-handle': 'true' };

const waiting = [];
let running = 0;

/** A failed request. The message names its path. */
export class Failure extends Error {}

async function fetchText(path, timeoutMillis) {
  let response;
  let text;
  try {
    response = await fetch(path, { headers: HEADERS, signal: AbortSignal.timeout(timeoutMillis) });
    text = await response.text();
  } catch (cause) {
    throw new Failure(`No response from ${location.origin}${path.split('?')[0]}: is the server running?`, { cause });
  }
  if (!response.ok) {
    throw new Failure(`${path.split('?')[0]} returned ${response.status}: ${text.trim().slice(0, 300)}`);
  }
  return text;
}

/** Fetches JSON without queueing. Integers too large for JavaScript, such as cluster IDs, are returned as strings. */
export async function getAtOnce(path, timeoutMillis) {
  return JSON.parse(await fetchText(path, timeoutMillis), (name, value, context) =>
    typeof value === 'number' && context && /^\d+$/.test(context.source) && !Number.isSafeInteger(value)
      ? context.source
      : value);
}

/** Like `getAtOnce`, but queues to limit the number of concurrent requests. */
export async function get(path) {
  if (running < CONCURRENT) {
    running++;
  } else {
    await new Promise((resume) => waiting.push(resume));
  }
  try {
    return await getAtOnce(path, TIMEOUT_MILLIS);
  } finally {
    if (waiting.length) {
      waiting.shift()();
    } else {
      running--;
    }
  }
}

/**
 * Calls `work` now and then periodically. Pauses while the tab is hidden, and stops when `signal` aborts.
 * The delay starts when the previous call has finished.
 */
export function poll(seconds, signal, work) {
  let timer;
  const tick = async () => {
    clearTimeout(timer);
    if (!document.hidden && !signal.aborted) {
      await work();
      timer = signal.aborted ? undefined : setTimeout(tick, seconds * 1000);
    }
  };
  document.addEventListener('visibilitychange', tick, { signal });
  signal.addEventListener('abort', () => clearTimeout(timer));
  return tick();
}
