// What the page asks of the server that it came from.

const TIMEOUT_MILLIS = 60_000;
/** Browsers open six connections to a server. Requests that wait for a frozen store must leave some to the health poll. */
const CONCURRENT = 4;
/** With this, a PD member lists the members even while there is no leader, and does not wait for an election. */
const HEADERS = { 'PD-Allow-follower-handle': 'true' };

const waiting = [];
let running = 0;

/** A failure whose message says what was tried. */
export class Failure extends Error {}

async function ask(path, timeoutMillis) {
  let answer;
  let text;
  try {
    answer = await fetch(path, { headers: HEADERS, signal: AbortSignal.timeout(timeoutMillis) });
    text = await answer.text();
  } catch (cause) {
    throw new Failure(`No response from ${location.origin}${path.split('?')[0]}: is the server running?`, { cause });
  }
  if (!answer.ok) {
    throw new Failure(`${path.split('?')[0]} returned ${answer.status}: ${text.trim().slice(0, 300)}`);
  }
  return text;
}

/** The JSON of a page. Whole numbers that JavaScript cannot hold, as ids of clusters are, stay texts. */
export async function getAtOnce(path, timeoutMillis) {
  return JSON.parse(await ask(path, timeoutMillis), (name, value, context) =>
    typeof value === 'number' && context && /^\d+$/.test(context.source) && !Number.isSafeInteger(value)
      ? context.source
      : value);
}

/** Like `getAtOnce`, after the requests that came first. */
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
 * Calls `work` now and every so many seconds, as long as somebody looks: not in a hidden tab, and not after `signal`.
 * The next call begins only when the one before has ended.
 */
export function poll(seconds, signal, work) {
  let timer;
  const turn = async () => {
    clearTimeout(timer);
    if (!document.hidden && !signal.aborted) {
      await work();
      timer = signal.aborted ? undefined : setTimeout(turn, seconds * 1000);
    }
  };
  document.addEventListener('visibilitychange', turn, { signal });
  signal.addEventListener('abort', () => clearTimeout(timer));
  return turn();
}
