// What the page asks of the server that it came from.

const PATIENCE_MILLIS = 60_000;

/** A failure whose message says what was tried. */
export class Failure extends Error {}

async function ask(path, options) {
  let answer;
  try {
    answer = await fetch(path, { signal: AbortSignal.timeout(PATIENCE_MILLIS), ...options });
  } catch (cause) {
    throw new Failure(`No response from ${location.origin}${path.split('?')[0]}: is the server running?`, { cause });
  }
  const text = await answer.text();
  if (!answer.ok) {
    throw new Failure(`${path.split('?')[0]} returned ${answer.status}: ${text.trim().slice(0, 300)}`);
  }
  return text;
}

/** The JSON of a page. Whole numbers that JavaScript cannot hold, as ids of clusters are, stay texts. */
export async function get(path) {
  return JSON.parse(await ask(path), (name, value, context) =>
    typeof value === 'number' && context && /^\d+$/.test(context.source) && !Number.isSafeInteger(value)
      ? context.source
      : value);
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
