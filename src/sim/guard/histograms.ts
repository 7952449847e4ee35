/** The members of Node's histograms that read the clock in native code. */
import { Attached } from '../../core/attached.js';
import { readsClock } from './clock-reads.js';
import { builtin, memberOf, prototypeOf, type Rule, rules } from './gate.js';
import type { Section } from './swap.js';

interface Histogram {
  record(nanos: number): void;
}

const lastMicros = new Attached<Histogram, number>();

const recordDelta: Rule = {
  kind: 'served',
  api: 'Histogram.recordDelta',
  remedy: 'record a difference of platform.clock.monotonicMicros()',
  serve({ ambient, receiver }) {
    const histogram = receiver as Histogram;
    readsClock(ambient);
    const now = ambient.monotonicMicros();
    const last = lastMicros.get(histogram);
    // A histogram takes no value below 1.
    if (last !== undefined) histogram.record(Math.max(1, (now - last) * 1_000));
    lastMicros.set(histogram, now);
  },
};

let prototype: object | undefined;

/** Node exports no class of histograms. */
const histogramPrototype = (): object | undefined =>
  (prototype ??= prototypeOf((memberOf(builtin('perf_hooks'), 'createHistogram') as () => object)()));

export const histogramSections: readonly Section[] = [
  rules('Histogram.prototype', histogramPrototype, { recordDelta }),
  rules('perf_hooks', () => builtin('perf_hooks'), {
    createSlidingWindowHistogram: {
      kind: 'refused',
      api: "createSlidingWindowHistogram with the option 'chunkDuration'",
      remedy: "use the option 'recordsPerChunk'",
      passes: ([options]) => memberOf(options, 'chunkDuration') === undefined,
    },
  }),
];
