// A time series line chart.
import { h } from './dom.js';
import { time } from './format.js';
import { isDark } from './widgets.js';

const HEIGHT = 160;
/** Shorter time ranges show seconds on the axis. */
const EXACT_SECONDS = 600;
const STROKES = {
  light: ['#2f6f8f', '#b4472e', '#7a8b2a', '#8a5a9e', '#c98a1b', '#5b6570'],
  dark: ['#7fc1e0', '#f0937a', '#bccf62', '#cda2e0', '#edc268', '#a9b4c0'],
};

export const COUNT_STEPS = [0, 1, 2, 3, 4, 5, 6].flatMap((power) => [1, 2, 5].map((step) => step * 10 ** power));
export const BYTE_STEPS = Array.from({ length: 53 }, (unused, power) => 2 ** power);

/** Redrawn when the theme or the width changes. */
export class Chart {
  /** @param options `steps`, the allowed grid line spacings; `strokes`, the line colors by theme */
  constructor(title, format, signal, options = {}) {
    this.format = format;
    this.options = options;
    this.container = h('div', { class: 'plot' }, h('p', { class: 'quiet' }, 'Collecting the first samples …'));
    this.text = h('p', { class: 'hidden-text' });
    this.element = h('figure', { class: 'chart' }, h('figcaption', {}, title), this.container, this.text);
    window.addEventListener('theme', () => this.draw(), { signal });
    const resized = new ResizeObserver(() => this.draw());
    resized.observe(this.element);
    signal.addEventListener('abort', () => {
      resized.disconnect();
      this.plot?.destroy();
    });
  }

  /**
   * @param times in seconds
   * @param lines values by name; null leaves a gap
   * @param marks times of events, in seconds
   */
  show(times, lines, marks) {
    this.names = Object.keys(lines);
    this.data = [times, ...Object.values(lines)];
    this.marks = marks;
    const last = this.names.map((name) => `${name} ${this.value(lines[name].at(-1))}`).join(', ');
    if (this.text.textContent !== last) this.text.textContent = last;
    this.draw();
  }

  value(number) {
    return number === null || number === undefined ? '–' : this.format(number);
  }

  draw() {
    const width = this.container.clientWidth;
    if (!this.data || !width || this.data[0].length < 2) return; // one point makes no line
    const wanted = `${width} ${isDark()} ${this.names.join()}`;
    if (this.drawn === wanted) {
      this.plot.setData(this.data);
      return;
    }
    this.drawn = wanted;
    this.plot?.destroy();
    this.container.replaceChildren();
    this.plot = new uPlot(this.layout(width), this.data, this.container);
  }

  layout(width) {
    const theme = isDark() ? 'dark' : 'light';
    const strokes = this.options.strokes?.[theme] || STROKES[theme];
    const quiet = getComputedStyle(this.element.querySelector('figcaption')).color;
    const axis = { stroke: quiet, grid: { stroke: isDark() ? '#2a2e33' : '#eeebe6', width: 1 }, ticks: { show: false }, font: `12px ${getComputedStyle(this.element).fontFamily}` };
    const clock = (seconds, exact) => new Date(seconds * 1000).toLocaleTimeString('en-GB', { timeStyle: exact ? 'medium' : 'short' });
    const steps = this.options.steps ? { incrs: this.options.steps } : {};
    return {
      width,
      height: HEIGHT,
      cursor: { points: { size: 6 }, sync: { key: 'load' }, y: false, drag: { x: false } },
      scales: { y: { range: (chart, least, most) => [0, most > 0 ? most * 1.15 : 1] } },
      hooks: { drawAxes: [(chart) => this.drawMarks(chart, quiet)] },
      axes: [{ ...axis, size: 28, space: 80, values: ({ scales: { x } }, times) => times.map((at) => clock(at, x.max - x.min < EXACT_SECONDS)) },
        { ...axis, ...steps, size: 68, values: (chart, values) => values.map((value) => (value ? this.format(value) : '0')) }],
      // When the cursor is not on the chart, the legend shows the newest values.
      series: [{ label: 'Time', value: (chart, at) => time((at || this.data[0].at(-1)) * 1000) },
        ...this.names.map((name, at) => ({
          label: name,
          stroke: strokes[at % strokes.length],
          width: 1.5,
          points: { show: false },
          value: (chart, value, series, pointed) => this.value(typeof pointed === 'number' ? value : this.data[series].at(-1)),
        }))],
    };
  }

  drawMarks(chart, colour) {
    const { ctx, bbox, scales: { x } } = chart;
    ctx.save();
    ctx.strokeStyle = colour;
    ctx.lineWidth = 1;
    ctx.setLineDash([2, 4]);
    ctx.beginPath();
    for (const at of this.marks.filter((mark) => mark >= x.min && mark <= x.max)) {
      const left = Math.round(chart.valToPos(at, 'x', true)) + 0.5;
      ctx.moveTo(left, bbox.top);
      ctx.lineTo(left, bbox.top + bbox.height);
    }
    ctx.stroke();
    ctx.restore();
  }
}
