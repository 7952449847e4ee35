/**
 * `performance`, `process.hrtime` and `process.uptime` for simulated processes, all on the node's monotonic clock. Each incarnation of a
 * process has its own marks and measures. The platform has one timeline for the whole thread, where a run would see the entries of an
 * earlier one.
 */
import { readsClock } from './clock-reads.js';
import { Attached } from '../../core/attached.js';
import type { Random } from '../../core/ports.js';
import { builtin, classPrototype, globalObject, prototypeOf, type Rule, rules, type Serve } from './gate.js';
import { timerify } from './histograms.js';
import type { Section } from './swap.js';
import type { Ambient } from '../../core/ambient.js';

const MONOTONIC = 'use platform.clock.monotonicMicros()';

/** Most marks and measures of one incarnation of a process. The platform has no limit. */
const TIMELINE_ENTRIES_MAX = 100_000;

interface TimelineEntry {
  readonly name: string;
  readonly entryType: 'mark' | 'measure';
  /** Milliseconds on the monotonic clock. */
  readonly startTime: number;
  readonly duration: number;
  readonly detail: unknown;
  toJSON(): unknown;
}

interface Timeline {
  /** Unix time in milliseconds at which the monotonic clock was 0, computed on first use. As on the platform, it never changes. */
  readonly origin: number;
  entries: TimelineEntry[];
}

const timelines = new Attached<Random, Timeline>();

const sinceOrigin = (ambient: Ambient): number => ambient.monotonicMicros() - (ambient.settings?.originMicros ?? 0);

function timelineOf(ambient: Ambient): Timeline {
  const known = timelines.get(ambient.random);
  if (known !== undefined) return known;
  const made: Timeline = { origin: (ambient.wallMicros() - sinceOrigin(ambient)) / 1000, entries: [] };
  timelines.set(ambient.random, made);
  return made;
}

function nowMillis(ambient: Ambient): number {
  readsClock(ambient);
  return sinceOrigin(ambient) / 1000;
}

function record(
  ambient: Ambient,
  entryType: 'mark' | 'measure',
  name: string,
  startTime: number,
  duration: number,
  detail: unknown,
): TimelineEntry {
  const { entries } = timelineOf(ambient);
  if (entries.length >= TIMELINE_ENTRIES_MAX) {
    throw new RangeError(
      `node ${ambient.node} keeps ${TIMELINE_ENTRIES_MAX} performance marks and measures, the most a simulated process may: clear them (clearMarks, clearMeasures)`,
    );
  }
  const entry: TimelineEntry = {
    name,
    entryType,
    startTime,
    duration,
    detail: detail === undefined ? null : structuredClone(detail),
    toJSON: () => ({ name, entryType, startTime, duration, detail: entry.detail }),
  };
  entries.push(entry);
  return entry;
}

interface MarkOptions {
  readonly startTime?: number;
  readonly detail?: unknown;
}

interface MeasureOptions {
  readonly start?: string | number;
  readonly end?: string | number;
  readonly duration?: number;
  readonly detail?: unknown;
}

/** The start or end of a measure: a time, or the latest mark of that name. */
function momentOf(ambient: Ambient, at: string | number): number {
  if (typeof at === 'number') return at;
  const mark = timelineOf(ambient).entries.findLast((entry) => entry.entryType === 'mark' && entry.name === at);
  if (mark === undefined) throw new DOMException(`The "${at}" performance mark has not been set`, 'SyntaxError');
  return mark.startTime;
}

function measure(
  ambient: Ambient,
  name: string,
  given: MeasureOptions | string | number | undefined,
  endMark: string | number | undefined,
): TimelineEntry {
  const options: MeasureOptions =
    typeof given === 'object' && given !== null
      ? given
      : {
          ...(given === undefined ? {} : { start: String(given) }),
          ...(endMark === undefined ? {} : { end: String(endMark) }),
        };
  const { start, end, duration, detail } = options;
  const from =
    start !== undefined ? momentOf(ambient, start) : end !== undefined && duration !== undefined ? momentOf(ambient, end) - duration : 0;
  const to = end !== undefined ? momentOf(ambient, end) : duration !== undefined ? from + duration : nowMillis(ambient);
  return record(ambient, 'measure', name, from, to - from, detail);
}

function clear(ambient: Ambient, entryType: 'mark' | 'measure', name: unknown): void {
  const timeline = timelineOf(ambient);
  timeline.entries = timeline.entries.filter(
    (entry) => entry.entryType !== entryType || (name !== undefined && entry.name !== String(name as string | number)),
  );
}

function select(ambient: Ambient, wanted: (entry: TimelineEntry) => boolean): TimelineEntry[] {
  return timelineOf(ambient)
    .entries.filter(wanted)
    .sort((a, b) => a.startTime - b.startTime);
}

function served(api: string, serve: Serve, remedy = MONOTONIC): Rule {
  return { kind: 'served', api: `performance.${api}`, remedy, serve };
}

function refused(api: string): Rule {
  return { kind: 'refused', api, remedy: `${MONOTONIC}; the machine's own figures differ from run to run` };
}

const EMIT = 'use platform.tracer.emit';

const performanceRules: Record<string, Rule> = {
  now: served('now', ({ ambient }) => nowMillis(ambient)),
  timeOrigin: { ...served('timeOrigin', ({ ambient }) => timelineOf(ambient).origin, 'use platform.clock.wallMicros()'), reads: true },
  mark: served(
    'mark',
    ({ ambient, args: [name, options] }) => {
      const { startTime, detail } = (options ?? {}) as MarkOptions;
      return record(ambient, 'mark', String(name), startTime ?? nowMillis(ambient), 0, detail);
    },
    EMIT,
  ),
  measure: served(
    'measure',
    ({ ambient, args: [name, given, end] }) =>
      measure(ambient, String(name), given as MeasureOptions | undefined, end as string | undefined),
    EMIT,
  ),
  clearMarks: served('clearMarks', ({ ambient, args: [name] }) => clear(ambient, 'mark', name), EMIT),
  clearMeasures: served('clearMeasures', ({ ambient, args: [name] }) => clear(ambient, 'measure', name), EMIT),
  getEntries: served('getEntries', ({ ambient }) => select(ambient, () => true), EMIT),
  getEntriesByName: served(
    'getEntriesByName',
    ({ ambient, args: [name, type] }) =>
      select(ambient, (entry) => entry.name === name && (type === undefined || entry.entryType === type)),
    EMIT,
  ),
  getEntriesByType: served('getEntriesByType', ({ ambient, args: [type] }) => select(ambient, (entry) => entry.entryType === type), EMIT),
  toJSON: served('toJSON', ({ ambient }) => ({ timeOrigin: timelineOf(ambient).origin })),
  timerify,
  eventLoopUtilization: refused('performance.eventLoopUtilization'),
  nodeTiming: { ...refused('performance.nodeTiming'), reads: true },
};

const NANOS_PER_MICRO = 1000n;

const hrtimeBigint: Rule = {
  kind: 'served',
  api: 'process.hrtime.bigint',
  remedy: MONOTONIC,
  serve: ({ ambient }) => {
    readsClock(ambient);
    return BigInt(ambient.monotonicMicros()) * NANOS_PER_MICRO;
  },
};

const hrtime: Rule = {
  kind: 'served',
  api: 'process.hrtime',
  remedy: MONOTONIC,
  carries: { bigint: hrtimeBigint },
  // Node itself rejects an invalid earlier time.
  passes: ([since]) => since !== undefined && !(Array.isArray(since) && since.length === 2),
  serve: ({ ambient, args: [since] }) => {
    readsClock(ambient);
    const micros = ambient.monotonicMicros();
    const now: [number, number] = [Math.floor(micros / 1e6), (micros % 1e6) * 1000];
    if (since === undefined) return now;
    const [seconds, nanos] = since as [number, number];
    const borrow = now[1] < nanos ? 1 : 0;
    return [now[0] - seconds - borrow, now[1] - nanos + borrow * 1e9];
  },
};

/** Seconds on the monotonic clock, whose origin counts as the start of the process. */
function uptime(api: string): Rule {
  return {
    kind: 'served',
    api,
    remedy: MONOTONIC,
    serve({ ambient }) {
      readsClock(ambient);
      return ambient.monotonicMicros() / 1e6;
    },
  };
}

export const clockSections: readonly Section[] = [
  // A test runner's fake clock is on the object, and the platform's functions are on its prototype.
  rules('performance', () => globalObject('performance'), performanceRules),
  rules('Performance.prototype', () => prototypeOf(globalObject('performance')), performanceRules),
  rules('perf_hooks', () => builtin('perf_hooks'), {
    monitorEventLoopDelay: refused('perf_hooks.monitorEventLoopDelay'),
    eventLoopUtilization: refused('perf_hooks.eventLoopUtilization'),
    timerify,
  }),
  // The platform would report the garbage collections of the whole machine, at real times.
  rules('PerformanceObserver.prototype', () => classPrototype('perf_hooks', 'PerformanceObserver'), {
    observe: {
      kind: 'served',
      api: 'PerformanceObserver.observe',
      remedy: EMIT,
      serve: (call) => void call.ambient.provide?.('PerformanceObserver.observe', call),
    },
  }),
  rules('process', () => globalObject('process'), { hrtime, uptime: uptime('process.uptime') }),
  rules('os', () => builtin('os'), { uptime: uptime('os.uptime') }),
];
