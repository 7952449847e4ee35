/** The members of Node's histograms that read the clock in native code. */
import type { Ambient, Callable } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import { readsClock } from './clock-reads.js';
import { builtin, memberOf, prototypeOf, type Rule, rules } from './gate.js';
import type { Section } from './swap.js';

interface Histogram {
  record(nanos: number): void;
}

const REMEDY = 'record a difference of platform.clock.monotonicMicros()';

/** A histogram takes no value below 1. */
const recordMicros = (histogram: Histogram, micros: number): void => histogram.record(Math.max(1, micros * 1_000));

const lastMicros = new Attached<Histogram, number>();

const recordDelta: Rule = {
  kind: 'served',
  api: 'Histogram.recordDelta',
  remedy: REMEDY,
  serve({ ambient, receiver }) {
    const histogram = receiver as Histogram;
    readsClock(ambient);
    const now = ambient.monotonicMicros();
    const last = lastMicros.get(histogram);
    if (last !== undefined) recordMicros(histogram, now - last);
    lastMicros.set(histogram, now);
  },
};

function timed(ambient: Ambient, subject: Callable, histogram: Histogram): Callable {
  const wrapper = function (this: unknown, ...args: unknown[]): unknown {
    readsClock(ambient);
    const startMicros = ambient.monotonicMicros();
    const record = (): void => recordMicros(histogram, ambient.monotonicMicros() - startMicros);
    const result: unknown = new.target === undefined ? Reflect.apply(subject, this, args) : Reflect.construct(subject, args);
    if (new.target === undefined && typeof memberOf(result, 'finally') === 'function') return (result as Promise<unknown>).finally(record);
    record();
    return result;
  };
  return Object.defineProperties(wrapper, { length: { value: subject.length }, name: { value: `timerified ${subject.name}` } });
}

/** Without a histogram, only observers would get the duration, and a simulated process has none. */
export const timerify: Rule = {
  kind: 'served',
  api: 'performance.timerify',
  remedy: REMEDY,
  passes: ([subject]) => typeof subject !== 'function',
  serve({ ambient, args: [subject, options] }) {
    const histogram = memberOf(options, 'histogram') as Histogram | undefined;
    return histogram === undefined ? subject : timed(ambient, subject as Callable, histogram);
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
