// Requests a second and how long they take: from running totals of the stores that are asked twice.
import { h, update } from './dom.js';
import { bytes, digits, seconds, short } from './format.js';
import { get } from './server.js';

const KEPT = 360;
const SHOWN = 6;
const STROKES = { light: ['#b4472e', '#2f6f8f', '#7a8b2a', '#8a5a9e', '#c98a1b', '#5b6570'], dark: ['#f0937a', '#7fc1e0', '#bccf62', '#cda2e0', '#edc268', '#a9b4c0'] };

/** What happened between two answers of one store: requests by kind and bucket, and their time. */
function between(before, after) {
  const kinds = {};
  for (const [kind, counts] of Object.entries(after.requests)) {
    const old = before.requests[kind] || [];
    // A store that was started anew counts from zero.
    kinds[kind] = counts.map((count, at) => Math.max(0, count - (old[at] || 0)));
  }
  return { kinds, bounds: after.bounds, seconds: (after.millis - before.millis) / 1000, cpu: after.cpu_seconds - before.cpu_seconds };
}

function total(counts) {
  return counts.reduce((sum, count) => sum + count, 0);
}

/** The bound below which that share of the requests was answered. */
export function percentile(counts, bounds, share) {
  const wanted = total(counts) * share;
  let passed = 0;
  const at = counts.findIndex((count) => (passed += count) >= wanted && passed > 0);
  return at < 0 ? null : bounds[Math.min(at, bounds.length - 1)];
}

function dark() {
  const theme = document.documentElement.dataset.theme;
  return theme === 'dark' || (theme === 'auto' && matchMedia('(prefers-color-scheme: dark)').matches);
}

function told(value, format) {
  return value === null || value === undefined ? '–' : format(value);
}

/** A chart of lines over time, drawn anew when the theme or the width changes. */
class Chart {
  constructor(title, format, signal) {
    this.format = format;
    this.place = h('div', { class: 'plot' }, h('p', { class: 'quiet' }, 'Measuring …'));
    this.text = h('p', { class: 'hidden-text' });
    this.element = h('figure', { class: 'chart' }, h('figcaption', {}, title), this.place, this.text);
    window.addEventListener('theme', () => this.draw(), { signal });
    const resized = new ResizeObserver(() => this.draw());
    resized.observe(this.element);
    signal.addEventListener('abort', () => resized.disconnect());
  }

  show(names, data) {
    this.names = names;
    this.data = data;
    const last = names.map((name, at) => `${name} ${this.format(data[at + 1].at(-1) ?? 0)}`).join(', ');
    if (this.text.textContent !== last) this.text.textContent = last;
    this.draw();
  }

  draw() {
    const width = this.place.clientWidth;
    if (!this.data || !width || this.data[0].length < 2) return; // one point makes no line
    const wanted = `${width} ${dark()} ${this.names.join()}`;
    if (this.drawn === wanted) {
      this.plot.setData(this.data);
      return;
    }
    this.drawn = wanted;
    this.place.replaceChildren();
    const strokes = STROKES[dark() ? 'dark' : 'light'];
    const quiet = getComputedStyle(this.element.querySelector('figcaption')).color;
    const axis = { stroke: quiet, grid: { stroke: dark() ? '#2a2e33' : '#eeebe6', width: 1 }, ticks: { show: false }, font: `12px ${getComputedStyle(this.element).fontFamily}` };
    this.plot = new uPlot({
      width,
      height: 200,
      cursor: { points: { size: 6 } },
      scales: { y: { range: (chart, least, most) => [0, most > 0 ? most * 1.15 : 1] } },
      axes: [{ ...axis, values: (chart, times) => times.map((time) => new Date(time * 1000).toLocaleTimeString('en-GB')), space: 90 },
        { ...axis, size: 70, values: (chart, values) => values.map((value) => (value ? this.format(value) : '0')) }],
      // Without a pointer the legend tells the newest.
      series: [{ value: (chart, time) => new Date((time || this.data[0].at(-1)) * 1000).toLocaleTimeString('en-GB') },
        ...this.names.map((name, at) => ({
          label: name, stroke: strokes[at % strokes.length], width: 2, points: { show: false }, value: (chart, value, series, pointed) => told(typeof pointed === 'number' ? value : this.data[series].at(-1), this.format),
        }))],
    }, this.data, this.place);
  }
}

/**
 * Charts of what the stores answer.
 *
 * @param paths gives where to ask for the running totals, by the store's id
 */
export class Load {
  constructor(signal) {
    this.rates = new Chart('Requests per second', short, signal);
    this.times = new Chart('Latency', seconds, signal);
    this.element = h('div', { class: 'charts' }, this.rates.element, this.times.element);
    this.before = new Map();
    this.points = [];
  }

  /** Asks all stores; those that do not answer are told in the result, by their id. */
  async ask(paths) {
    const silent = new Map();
    const changes = [];
    await Promise.all(Object.entries(paths).map(async ([id, path]) => {
      try {
        const now = await get(path);
        const before = this.before.get(id);
        if (before && now.millis > before.millis) changes.push(between(before, now));
        this.before.set(id, now);
      } catch (failure) {
        this.before.delete(id);
        silent.set(id, failure.message);
      }
    }));
    if (changes.length) this.add(changes);
    return silent;
  }

  add(changes) {
    const rates = {};
    let counts = [];
    for (const change of changes) {
      for (const [kind, more] of Object.entries(change.kinds)) {
        rates[kind] = (rates[kind] || 0) + total(more) / change.seconds;
        counts = more.map((count, at) => count + (counts[at] || 0));
      }
    }
    const { bounds } = changes[0];
    this.points.push({
      time: Date.now() / 1000,
      rates,
      requests: Object.values(rates).reduce((sum, rate) => sum + rate, 0),
      half: percentile(counts, bounds, 0.5),
      most: percentile(counts, bounds, 0.99),
      cpu: changes.reduce((sum, change) => sum + change.cpu / change.seconds, 0),
    });
    this.points = this.points.slice(-KEPT);
    this.draw();
  }

  draw() {
    const sums = {};
    this.points.forEach(({ rates }) => Object.entries(rates).forEach(([kind, rate]) => {
      sums[kind] = (sums[kind] || 0) + rate;
    }));
    const kinds = Object.keys(sums).filter((kind) => sums[kind] > 0).sort((a, b) => sums[b] - sums[a]).slice(0, SHOWN);
    const times = this.points.map(({ time }) => time);
    this.rates.show(kinds.length ? kinds : ['requests'],
      [times, ...(kinds.length ? kinds.map((kind) => this.points.map(({ rates }) => rates[kind] || 0)) : [times.map(() => 0)])]);
    this.times.show(['p50', 'p99'], [times, this.points.map(({ half }) => half), this.points.map(({ most }) => most)]);
  }

  /** The newest point, or undefined while there is none. */
  get last() {
    return this.points.at(-1);
  }

  /** Memory of the stores that answered. */
  get memory() {
    return [...this.before.values()].reduce((sum, { memory_bytes: memory }) => sum + (memory || 0), 0);
  }
}

/** The newest figures as tiles. */
export function loadTiles(load, tile) {
  const { last } = load;
  return [
    tile('Requests', last ? `${short(last.requests)}/s` : '…', last ? (last.most === null ? 'idle' : `p99 ${seconds(last.most)}`) : 'measuring'),
    tile('CPU', last ? `${digits(last.cpu)}` : '…', `cores · ${bytes(load.memory)} memory`),
  ];
}
