// The hotspot heat map: traffic by key range (top to bottom) and time.
import { h, update } from './dom.js';
import { bytes, short, time } from './format.js';
import { keyText } from './keys.js';
import { get, poll } from './server.js';
import { Table } from './table.js';
import { isDark, select } from './widgets.js';

const SECONDS = 30;
const HEIGHT = 420;
const LABELS = 16;
const LABEL_CHARS = 26;
const BUSIEST = 10;
/** Shorter time ranges show seconds on the axis. */
const EXACT_MILLIS = 300_000;
const KINDS = [['written_bytes', 'bytes written'], ['read_bytes', 'bytes read'], ['written_keys', 'keys written'], ['read_keys', 'keys read']];
const SPANS = [[60, 'last hour'], [180, 'last 3 hours'], [1440, 'last day'], [2880, 'last 2 days']];

/** RGB gradients from zero to the peak. The first color is the card background. */
const LIGHT = [[255, 255, 255], [252, 226, 196], [244, 165, 104], [206, 83, 52], [110, 22, 48]];
const DARK = [[30, 33, 37], [74, 34, 62], [163, 52, 66], [236, 120, 70], [253, 226, 150]];

/** Keeps both ends of a long key: neighbours share the start, and differ at the end. */
function shortened(text) {
  return text.length <= LABEL_CHARS ? text : `${text.slice(0, 8)}…${text.slice(9 - LABEL_CHARS)}`;
}

/** Labels for the start keys of evenly spaced rows, each at the top edge of its row. */
function keyLabels(keys) {
  const step = Math.ceil(keys.length / LABELS);
  return keys.flatMap((key, row) => {
    if (row % step) return [];
    const label = h('code', { title: keyText(key) }, shortened(keyText(key)));
    label.style.top = `${(100 * row) / keys.length}%`;
    return [label];
  });
}

/** The color for a value from 0 to 1. */
function colour(colours, share) {
  const at = share * (colours.length - 1);
  const below = Math.min(Math.floor(at), colours.length - 2);
  return colours[below].map((value, i) => Math.round(value + (colours[below + 1][i] - value) * (at - below)));
}

/** A logarithmic scale, since traffic spans many orders of magnitude: a thousandth of the peak is still visible. */
function share(value, peak) {
  return value <= 0 ? 0 : Math.max(0.04, 1 + Math.log10(value / peak) / 3);
}

export class HeatMap {
  constructor(signal) {
    this.canvas = h('canvas', { class: 'heat', tabindex: 0, role: 'img', height: HEIGHT });
    this.axis = h('div', { class: 'times quiet', 'aria-hidden': 'true' });
    this.readout = h('output', { class: 'readout' });
    this.legend = h('div', { class: 'legend quiet', 'aria-hidden': 'true' });
    this.keys = h('div', { class: 'keys quiet', role: 'group', 'aria-label': 'Start keys' });
    this.element = h('figure', { class: 'card' }, h('div', { class: 'map' }, this.keys, this.canvas, h('span'), this.axis), h('figcaption', {}, this.readout, this.legend));
    this.cursor = null;
    this.canvas.addEventListener('pointermove', (event) => this.point(event));
    this.canvas.addEventListener('pointerdown', (event) => this.point(event));
    this.canvas.addEventListener('pointerleave', () => this.move(null));
    this.canvas.addEventListener('keydown', (event) => this.key(event));
    window.addEventListener('theme', () => this.draw(), { signal });
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.draw(), { signal });
    const resized = new ResizeObserver(() => this.draw());
    resized.observe(this.element);
    signal.addEventListener('abort', () => resized.disconnect());
  }

  show(map) {
    this.map = map;
    this.peak = map.values.flat().reduce((peak, value) => Math.max(peak, value), 0);
    this.unit = map.kind.endsWith('bytes') ? (value) => `${bytes(value)}/s` : (value) => `${short(value)} keys/s`;
    this.canvas.setAttribute('aria-label',
      `Heat map: ${map.start_keys.length} key ranges, ${map.end_millis.length} points in time, peak ${this.unit(this.peak)}. Use the arrow keys to read each cell.`);
    if (this.cursor && (this.cursor.column >= map.end_millis.length || this.cursor.range >= map.start_keys.length)) this.cursor = null;
    update(this.keys, keyLabels(map.start_keys));
    this.draw();
  }

  /** The start time of the first column, which is assumed to be as wide as the second. */
  begin() {
    const ends = this.map.end_millis;
    return ends.length > 1 ? 2 * ends[0] - ends[1] : ends[0] - 60_000;
  }

  /** Where each column begins and ends, from 0 to 1. */
  edges() {
    const ends = this.map.end_millis;
    const first = this.begin();
    const span = ends.at(-1) - first || 1;
    return [first, ...ends].map((millis) => (millis - first) / span);
  }

  draw() {
    const width = this.canvas.clientWidth;
    if (!this.map || !width) return;
    const { values, start_keys: keys, end_millis: ends } = this.map;
    const ratio = window.devicePixelRatio || 1;
    this.canvas.width = width * ratio;
    this.canvas.height = HEIGHT * ratio;
    const context = this.canvas.getContext('2d');
    const colours = isDark() ? DARK : LIGHT;
    const edges = this.edges().map((edge) => Math.round(edge * this.canvas.width));
    const row = (at) => Math.round((at * this.canvas.height) / keys.length);
    values.forEach((column, x) => column.forEach((value, y) => {
      context.fillStyle = `rgb(${colour(colours, share(value, this.peak))})`;
      context.fillRect(edges[x], row(y), edges[x + 1] - edges[x], row(y + 1) - row(y));
    }));
    if (this.cursor) {
      const { column, range } = this.cursor;
      context.strokeStyle = getComputedStyle(this.canvas).color;
      context.lineWidth = 2 * ratio;
      context.strokeRect(edges[column], row(range), Math.max(edges[column + 1] - edges[column], 3), Math.max(row(range + 1) - row(range), 3));
    }
    const [first, last] = [this.begin(), ends.at(-1)];
    update(this.axis, [first, (first + last) / 2, last].map((millis) => h('span', {}, last - first < EXACT_MILLIS ? time(millis) : time(millis).replace(/:\d\d$/, ''))));
    update(this.legend, [h('span', {}, '0'), ...[0, 0.25, 0.5, 0.75, 1].map((at) => this.swatch(colours, at)), h('span', {}, this.unit(this.peak))]);
    this.updateReadout();
  }

  swatch(colours, at) {
    const swatch = h('i');
    swatch.style.background = `rgb(${colour(colours, at)})`;
    return swatch;
  }

  updateReadout() {
    if (!this.cursor) {
      this.readout.textContent = 'Hover over the map, or use the arrow keys, to see the traffic of a key range.';
      return;
    }
    const { column, range } = this.cursor;
    const { start_keys: keys, end_millis: ends, values } = this.map;
    this.readout.textContent =
      `${time(ends[column])} · ${this.unit(values[column][range])} · ${keyText(keys[range])} … ${keyText(keys[range + 1], true)}`;
  }

  move(cursor) {
    this.cursor = cursor;
    this.draw();
  }

  point(event) {
    if (!this.map) return;
    const box = this.canvas.getBoundingClientRect();
    const x = (event.clientX - box.left) / box.width;
    const column = Math.max(0, this.edges().findLastIndex((edge, at) => edge <= x && at < this.map.end_millis.length));
    const range = Math.floor(((event.clientY - box.top) / box.height) * this.map.start_keys.length);
    this.move({ column, range: Math.min(Math.max(range, 0), this.map.start_keys.length - 1) });
  }

  key(event) {
    const step = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key];
    if (!step || !this.map) return;
    event.preventDefault();
    const { column, range } = this.cursor || { column: this.map.end_millis.length - 1, range: 0 };
    const within = (value, size) => Math.min(Math.max(value, 0), size - 1);
    this.move({ column: within(column + step[0], this.map.end_millis.length), range: within(range + step[1], this.map.start_keys.length) });
  }
}

/** The ranges with the most traffic over the whole time range. */
function busiest({ start_keys: keys, values }) {
  return keys
    .map((key, range) => ({ key, end: keys[range + 1], mean: values.reduce((sum, column) => sum + column[range], 0) / values.length }))
    .filter(({ mean }) => mean > 0)
    .sort((a, b) => b.mean - a.mean)
    .slice(0, BUSIEST);
}

export function showHotSpots(section, visit) {
  const kind = select('Metric', KINDS);
  const span = select('Time range', SPANS);
  const map = new HeatMap(visit.signal);
  const table = new Table('Busiest key ranges', [
    { title: 'Start key', cell: ({ key }) => h('a', { href: `#/regions?at=${key}` }, keyText(key)) },
    { title: 'End key', cell: ({ end }) => keyText(end, true) },
    { title: 'Mean', number: true, sort: ({ mean }) => mean, cell: ({ mean }) => map.unit(mean) },
  ], 'No traffic.');
  section.append(
    h('div', { class: 'controls' }, kind, span), map.element, h('h2', {}, 'Busiest key ranges'), table.element,
    h('p', { class: 'quiet' }, 'The PD leader keeps up to two days of history, starting from its election. Adjacent ranges with little traffic are merged.'));
  const load = () => visit.attempt(async () => {
    const found = await get(`/dashboard/api/heat?kind=${kind.value}&minutes=${span.value}`);
    map.show(found);
    table.show(busiest(found));
  });
  kind.addEventListener('change', load);
  span.addEventListener('change', load);
  poll(SECONDS, visit.signal, load);
}
