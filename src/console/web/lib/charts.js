// Line charts over time, drawn by Chart.js.

import { fill, h } from './dom.js';
import { dateTime, none } from './format.js';
import { card } from './widgets.js';

/** @import { Child } from './dom.js' */

const liveSpanMs = 60 * 60_000;
const minSpanMs = 30_000;
const palette = ['accent', 'violet', 'warn', 'good', 'bad', 'muted'];
export const maxSeries = palette.length;

/**
 * Returns a colour of the present theme, which a canvas cannot take from a variable.
 * @param {string} name
 */
function colorOf(name) {
  const probe = document.body.appendChild(h('span', { hidden: true }));
  probe.style.color = `var(--${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/**
 * Returns round local times in a span.
 * @param {number} min
 * @param {number} max
 */
function ticksBetween(min, max) {
  const steps = [10, 30, 60, 120, 300, 900, 3600, 21_600, 86_400, 172_800, 604_800].map((seconds) => seconds * 1000);
  const step = steps.find((each) => (max - min) / each <= 5) ?? max - min;
  const zone = new Date(max).getTimezoneOffset() * 60_000;
  const ticks = [];
  for (let value = Math.ceil((min - zone) / step) * step + zone; value <= max; value += step) ticks.push({ value });
  return ticks;
}

/**
 * Returns the radius of each point. Only a point without neighbours gets a dot, because no line shows it.
 * @param {Point[]} points
 */
function radiiOf(points) {
  const isKnown = (/** @type {number} */ index) => typeof points[index]?.y === 'number';
  return points.map((_, index) => (isKnown(index - 1) || isKnown(index + 1) ? 0 : 2));
}

export class TimeChart {
  /** @type {Map<string, Point[]>} */
  #series = new Map();
  #chart;
  #firstColor;
  #format;
  #value = h('span', { class: 'chart-value' });
  #message = h('p');
  #canvas = h('canvas', { role: 'img' });

  /**
   * @param {AbortSignal} signal
   * @param {{ title: string, format: (value: number) => string, color?: number, tools?: Child, isWhole?: boolean }} options
   */
  constructor(signal, { title, format, color = 0, tools, isWhole = false }) {
    this.#format = format;
    this.#firstColor = color;
    this.#canvas.ariaLabel = `${title} over time`;
    this.element = card(title, h('div', { class: 'chart' }, this.#canvas, this.#message), [this.#value, tools]);
    const line = { drawBorder: false, tickLength: 0 };
    this.#chart = new Chart(this.#canvas, {
      type: 'line',
      data: { datasets: [] },
      options: {
        animation: false,
        parsing: false,
        maintainAspectRatio: false,
        interaction: { mode: 'nearest', axis: 'x', intersect: false },
        elements: { point: { radius: 0 }, line: { borderWidth: 2, cubicInterpolationMode: 'monotone' } },
        plugins: {
          legend: { position: 'bottom', labels: { boxWidth: 10, boxHeight: 2 } },
          tooltip: {
            callbacks: {
              title: (/** @type {any[]} */ items) => dateTime(items[0].parsed.x).slice(0, 19),
              label: (/** @type {any} */ item) => ` ${item.dataset.label}: ${format(item.parsed.y)}`,
            },
          },
        },
        scales: {
          x: {
            type: 'linear',
            grid: { ...line, display: false },
            afterBuildTicks: (/** @type {any} */ axis) => { axis.ticks = ticksBetween(axis.min, axis.max); },
            ticks: { maxRotation: 0, padding: 6, callback: (/** @type {number} */ time) => this.#timeLabel(time) },
          },
          y: {
            min: 0,
            suggestedMax: isWhole ? 4 : undefined,
            grace: '10%',
            grid: line,
            ticks: { maxTicksLimit: 5, padding: 8, precision: isWhole ? 0 : undefined, callback: (/** @type {number} */ y) => format(y) },
          },
        },
      },
    });
    signal.addEventListener('abort', () => this.#chart.destroy());
    addEventListener('themechange', () => this.#draw(), { signal });
    this.clear('Measuring…');
  }

  /**
   * Shows a message instead of the lines.
   * @param {string} message
   */
  clear(message) {
    this.#series.clear();
    fill(this.#value);
    fill(this.#message, message);
    this.#canvas.style.visibility = 'hidden';
    this.#message.hidden = false;
  }

  /**
   * Adds the present values by series, and drops the series that have none.
   * @param {number} time
   * @param {Map<string, number | null>} values null leaves a gap
   * @param {number | null} headline
   */
  add(time, values, headline) {
    this.#series = new Map([...values].map(([name, y]) =>
      [name, [...(this.#series.get(name) ?? []).filter(({ x }) => x > time - liveSpanMs), { x: time, y }]]));
    fill(this.#value, headline === null ? none : this.#format(headline));
    this.#draw();
  }

  /** @param {[name: string, points: Point[]][]} series each by time */
  replace(series) {
    this.#series = new Map(series);
    fill(this.#value);
    this.#draw();
  }

  /** @param {number} time */
  #timeLabel(time) {
    const { min, max } = this.#chart.options.scales.x;
    const text = dateTime(time);
    return max - min > 2 * 86_400_000 ? text.slice(5, 10) : text.slice(11, max - min > 150_000 ? 16 : 19);
  }

  #draw() {
    const times = [...this.#series.values()].flat().map(({ x }) => x);
    if (times.length === 0) return;
    const { data, options } = this.#chart;
    const isSingle = this.#series.size === 1;
    const datasets = [...this.#series].map(([label, points], index) => {
      const color = colorOf(palette[(this.#firstColor + index) % palette.length] ?? 'accent');
      const dataset = data.datasets.find((/** @type {any} */ each) => each.label === label) ?? { label, clip: 4 };
      const backgroundColor = color.replace('rgb', 'rgba').replace(')', ', 0.12)');
      return Object.assign(dataset, { data: points, borderColor: color, backgroundColor, fill: isSingle, pointRadius: radiiOf(points) });
    });
    data.datasets = datasets;
    const { x, y } = options.scales;
    x.min = Math.min(...times);
    x.max = Math.max(...times, x.min + minSpanMs);
    x.ticks.color = y.ticks.color = options.plugins.legend.labels.color = colorOf('muted');
    y.grid.color = colorOf('line');
    options.plugins.legend.display = !isSingle;
    this.#canvas.style.visibility = '';
    this.#message.hidden = true;
    this.#chart.update();
  }
}
