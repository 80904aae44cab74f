// The charts of throughput, for one topic or for all.

import { denied, get, getWithSizes } from '../lib/api.js';
import { TimeChart } from '../lib/charts.js';
import { h } from '../lib/dom.js';
import { byteRate, compact, sentence } from '../lib/format.js';
import { repeat } from '../lib/live.js';
import { parameter, setParameters } from '../lib/location.js';
import { select } from '../lib/widgets.js';

/**
 * Longer spans count in longer units of time. Otherwise a quiet topic would look idle.
 * @type {Record<string, { ms: number, unit: string, unitMs: number }>}
 */
const spans = {
  hour: { ms: 3_600_000, unit: 'min', unitMs: 60_000 },
  day: { ms: 86_400_000, unit: 'h', unitMs: 3_600_000 },
  week: { ms: 604_800_000, unit: 'd', unitMs: 86_400_000 },
};

/**
 * Returns the rates between two samples. A rate is null if the samples count no or different partitions, or at other leaders.
 * @param {Totals} before
 * @param {Totals} now
 */
function ratesBetween(before, now) {
  const seconds = (now.time - before.time) / 1000;
  const rate = (/** @type {number} */ growth, /** @type {boolean} */ isComparable) =>
    (isComparable && growth >= 0 && seconds > 0 ? growth / seconds : null);
  const hasSameLeaders = now.sized_partitions !== 0 && now.sized_partitions === before.sized_partitions && now.leaders === before.leaders;
  const growth = (/** @type {'bytes' | 'read_bytes' | 'commit_time_us' | 'timed_commits'} */ name) => (now[name] ?? NaN) - (before[name] ?? NaN);
  return {
    records: rate(Number(BigInt.asIntN(64, BigInt(now.records) - BigInt(before.records))), now.partitions > 0 && now.partitions === before.partitions),
    bytes: rate(growth('bytes'), hasSameLeaders),
    readBytes: rate(growth('read_bytes'), hasSameLeaders),
    latencyMs: hasSameLeaders && growth('timed_commits') > 0 ? growth('commit_time_us') / growth('timed_commits') / 1000 : null,
  };
}

/**
 * @param {AbortSignal} signal
 * @param {string} [topic]
 */
export function throughputCharts(signal, topic) {
  const span = select('span', [['', 'Live'], ['hour', 'Last hour'], ['day', 'Last day'], ['week', 'Last week']],
    topic && parameter('span'), { 'aria-label': 'Time span' });
  const recordRate = (/** @type {number} */ y) => `${compact(y)}/${spans[span.value]?.unit ?? 's'}`;
  const records = new TimeChart(signal, { title: 'Records written', format: recordRate, tools: topic && span, isWhole: true });
  const volume = new TimeChart(signal, { title: 'Bytes written', format: byteRate, color: 1, isWhole: true });
  const reads = new TimeChart(signal, { title: 'Bytes read', format: byteRate, color: 2, isWhole: true });
  const latency = new TimeChart(signal, { title: 'Latency of writes', format: (ms) => `${Number(ms.toPrecision(3))} ms`, color: 3 });
  const hideDenied = () => {
    for (const chart of [volume, reads, latency]) chart.element.hidden = denied.cluster;
  };
  hideDenied();

  /** @type {Totals | null} */
  let before = null;
  let needsPast = true;
  repeat(signal, 2000, async () => {
    try {
      /** @type {Totals} */
      const now = await getWithSizes('totals', { topic, with_past: needsPast }, signal);
      hideDenied();
      if (now.past_records) {
        // The node withholds the past bytes until a leader responds.
        needsPast = now.sized_partitions === 0;
        if (!span.value) records.replace([['Records', now.past_records]]);
        if (!before?.sized_partitions) volume.replace([['Bytes', now.past_bytes ?? []]]);
      }
      if (before) {
        const rates = ratesBetween(before, now);
        if (!span.value) records.add(now.time, new Map([['Records', rates.records]]), rates.records);
        volume.add(now.time, new Map([['Bytes', rates.bytes]]), rates.bytes);
        reads.add(now.time, new Map([['Read', rates.readBytes]]), rates.readBytes);
        latency.add(now.time, new Map([['Latency', rates.latencyMs]]), rates.latencyMs);
      }
      before = now;
    } catch (error) {
      if (!before && !signal.aborted) for (const chart of [records, volume, reads, latency]) chart.clear(sentence(error));
    }
    return true;
  });

  const showSpan = async () => {
    const chosen = span.value;
    setParameters({ span: chosen });
    records.clear(chosen ? 'Loading…' : 'Measuring…');
    const period = spans[chosen];
    needsPast ||= !period;
    if (!period) return;
    try {
      /** @type {RateHistory} */
      const { steps, step_ms: stepMs } = await get('history', { topic, span_ms: period.ms }, signal);
      const points = steps.reverse().map((step) => ({ x: step.time, y: step.records * period.unitMs / stepMs }));
      if (span.value === chosen) records.replace([['Records', points]]);
    } catch (error) {
      if (span.value === chosen && !signal.aborted) records.clear(sentence(error));
    }
  };
  span.addEventListener('change', showSpan);
  if (span.value) showSpan();
  return h('div', { class: 'columns pairs' }, records.element, volume.element, reads.element, latency.element);
}
