// Charts of the server's load history.
import { BYTE_STEPS, Chart, COUNT_STEPS } from './chart.js';
import { h } from './dom.js';
import { bytes, count, digits, seconds, short } from './format.js';
import { get } from './server.js';
import { select, tile } from './widgets.js';

const TYPES_SHOWN = 5;
const SPANS = [[15, 'last 15 minutes'], [60, 'last hour'], [360, 'last 6 hours'], [1440, 'last day']];
/** Points are at most a minute apart while the server runs. */
const GAP_MILLIS = 90_000;
const ALARM_STROKES = { light: ['#c98a1b', '#c4281e'], dark: ['#edc268', '#ff7f72'] };

function total(numbers) {
  return numbers.reduce((sum, number) => sum + number, 0);
}

/** Adds an empty point wherever the history has a gap, so that no line is drawn across it. */
function withGaps(points) {
  return points.flatMap((point, at) =>
    (at > 0 && point.millis - points[at - 1].millis > GAP_MILLIS ? [{ millis: points[at - 1].millis + 1, gap: true }, point] : [point]));
}

function busiestTypes(points) {
  const sums = new Map();
  points.forEach(({ requests }) => Object.entries(requests).forEach(([type, rate]) => sums.set(type, (sums.get(type) || 0) + rate)));
  return [...sums.keys()].sort((a, b) => sums.get(b) - sums.get(a)).slice(0, TYPES_SHOWN).sort();
}

export class Load {
  constructor(visit) {
    const { signal } = visit;
    this.points = [];
    this.marks = [];
    this.charts = {
      requests: new Chart('Requests per second', short, signal),
      latency: new Chart('Latency', seconds, signal),
      ...(visit.about.kind === 'pd' && {
        regions: new Chart('Unhealthy regions', count, signal, { steps: COUNT_STEPS, strokes: ALARM_STROKES }),
        data: new Chart('Data, all replicas', bytes, signal, { steps: BYTE_STEPS }),
      }),
      cpu: new Chart('CPU cores', digits, signal),
      memory: new Chart('Memory', bytes, signal, { steps: BYTE_STEPS }),
    };
    this.span = select('Time range', SPANS, localStorage.getItem('span') || '60');
    this.span.addEventListener('change', () => {
      localStorage.setItem('span', this.span.value);
      visit.attempt(() => this.refresh());
    });
    this.element = h('div', {},
      h('div', { class: 'heading' }, h('h2', {}, 'History'), this.span),
      h('div', { class: 'charts' }, Object.values(this.charts).map((chart) => chart.element)));
  }

  /** @param events drawn as dotted lines; the previous ones stay if left out */
  async refresh(events) {
    if (events) this.marks = events.map(({ millis }) => millis / 1000);
    this.points = await get(`/dashboard/api/history?minutes=${this.span.value}`);
    const points = withGaps(this.points);
    const line = (value) => points.map((point) => (point.gap ? null : value(point) ?? null));
    const types = busiestTypes(this.points);
    const lines = {
      requests: types.length
        ? Object.fromEntries(types.map((type) => [type, line(({ requests }) => requests[type] || 0)]))
        : { requests: line(() => 0) },
      latency: { p50: line((point) => point.p50_seconds), p99: line((point) => point.p99_seconds) },
      regions: { 'under-replicated': line(({ peaks }) => peaks.under_replicated_regions), unavailable: line(({ peaks }) => peaks.unavailable_regions) },
      data: { used: line(({ peaks }) => peaks.data_bytes) },
      cpu: { used: line((point) => (point.memory_bytes ? point.cpu_cores : null)) },
      memory: { resident: line((point) => point.memory_bytes || null) },
    };
    const times = points.map(({ millis }) => millis / 1000);
    Object.entries(this.charts).forEach(([name, chart]) => chart.show(times, lines[name], this.marks));
  }

  /** Tiles with the latest values. */
  tiles() {
    const last = this.points.at(-1);
    if (!last) return [tile('Requests', '…', 'measuring'), tile('CPU', '…', 'measuring')];
    return [
      tile('Requests', `${short(total(Object.values(last.requests)))}/s`, last.p99_seconds === null ? 'no requests served' : `p99 ${seconds(last.p99_seconds)}`),
      tile('CPU', digits(last.cpu_cores), `cores · ${bytes(last.memory_bytes)} memory`),
    ];
  }
}
