/** What the settings of the journal promise. */
import type { NodeId } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { PerProcess, PROCESS_ENDS } from '../../shared/processes.js';
import { count, overdue, type Rule } from '../../shared/tables/bounds.js';
import { ofFiles } from '../../shared/tables/file-sizes.js';
import type { Facts, Verdict } from '../../shared/tables/row.js';
import { SWEEP_MESSAGES } from './agents.js';
import { type Promises, RETIRED } from './promises.js';

/** The servers of the storage scenarios have a log with a setting of their own. */
const keptSettingOf = ({ settings }: Facts, event: TraceEvent): string =>
  Number.isNaN(settings.of(event, 'walKeptMicros')) ? 'agents.journalKeptMicros' : 'walKeptMicros';

const SEGMENT_FILE = /(\d+)\.wal$/;

/** The files of one process's log. */
interface Log {
  /** The one that was synced last. */
  newest: number;
  /** The append that was the first of a later file, for each file with entries that is still there. */
  readonly closedBy: Map<number, TraceEvent | undefined>;
}

/** Only whole files are removed, and never the newest. All entries of a file are older than the first one of the next. */
const filesGo: Rule = {
  what: 'keeps a file of its log after it has begun the next one',
  unit: 'time',
  start(facts) {
    const logs = new PerProcess((): Log => ({ newest: 0, closedBy: new Map() }));
    const logOf = (event: TraceEvent): Log => logs.of(event);
    const ends = (_: unknown, event: TraceEvent): undefined => {
      logOf(event).closedBy.clear();
      logs.observe(event);
    };
    const judge = (begin: TraceEvent, now: TraceEvent): Verdict => {
      const setting = keptSettingOf(facts, begin);
      const of = (name: string): number => facts.settings.of(begin, name);
      // A clean-up may meet an entry that is just ending, and leaves its file to the next one.
      const micros = of(setting) + 3 * of(setting === 'walKeptMicros' ? 'walCleanupMicros' : 'agents.sweepMicros');
      const unless = ['disk', 'timers', 'network', 'database'] as const;
      return overdue(facts, { begin, now, what: this.what, setting, unless, messages: SWEEP_MESSAGES, micros });
    };
    return {
      on: {
        ...Object.fromEntries(PROCESS_ENDS.map((type) => [type, ends])),
        'journal.unusable': ends,
        disk({ operation, path }, event) {
          const index = operation === 'sync' ? SEGMENT_FILE.exec(path)?.[1] : undefined;
          if (index !== undefined) logOf(event).newest = Number(index);
          return undefined;
        },
        'wal.append'(_, event) {
          const { newest, closedBy } = logOf(event);
          for (const [index, closing] of closedBy) if (index < newest) closedBy.set(index, closing ?? event);
          closedBy.set(newest, undefined);
          return undefined;
        },
        'wal.cleanup': ({ segment }, event) => void logOf(event).closedBy.delete(segment),
      },
      tick(now) {
        for (const { closedBy } of logs.values()) {
          const [oldest] = closedBy.values();
          const violation = oldest && judge(oldest, now);
          if (violation !== undefined) return violation;
        }
        return undefined;
      },
    };
  },
};

const DIRECTORY = 'agents/wal';

const fullFilesEnd = count(undefined, 'bytes in a file of its journal when it adds to that', (facts) =>
  ofFiles(facts, DIRECTORY, (files) => ({
    'probe.file': ({ path, bytes, bytesBefore }) => (files.holds(path) && bytes > bytesBefore ? bytesBefore : undefined),
  })),
);

const filesAreFilled = count(undefined, 'bytes in a file of its journal when it begins the next', (facts) => {
  /** A full journal begins a file so that it can remove its only one. */
  const full = new Set<NodeId>();
  return ofFiles(facts, DIRECTORY, (files) => ({
    'journal.unusable': (_, { node }) => void full.add(node),
    'probe.file'({ path, bytes, bytesBefore }, event) {
      const isEarly = full.has(event.node) || facts.truth.untilMicros(['wal/new-segment']) >= 0;
      return files.holds(path) && bytesBefore === 0 && bytes > 0 && !isEarly ? files.of(event).at(-2) : undefined;
    },
  }));
});

/** The limit leaves out the records of steps that are under way, and the headers of a new one. */
const UNCOUNTED_BYTES = 2_000;
/** A new step counts with the id of its agent. */
const PAYLOAD_BYTES = 200;

const journalIsBounded = count(undefined, 'bytes in its journal, besides those of the latest steps', (facts) =>
  ofFiles(facts, DIRECTORY, (files) => ({ 'wal.append': (_, event) => files.total(event) - UNCOUNTED_BYTES })),
);

const journalIsFilled = count(undefined, 'bytes in its journal when it leaves a step out', (facts) => {
  /** A file counts until its removal is durable. */
  const removing = new Set<NodeId>();
  return ofFiles(facts, DIRECTORY, (files) => ({
    'probe.removed': ({ path }, { node }) => void (files.holds(path) && removing.add(node)),
    'wal.cleanup': (_, { node }) => void removing.delete(node),
    'journal.unusable': ({ code }, event) =>
      code === 'overloaded' && !removing.has(event.node) ? files.total(event) + PAYLOAD_BYTES : undefined,
  }));
});

export const JOURNAL_PROMISES = {
  'agents.journalKeptMicros': { atMost: [filesGo], atLeast: RETIRED },
  'agents.journalSegmentBytes': { atMost: [fullFilesEnd], atLeast: [filesAreFilled] },
  'agents.journalBytesMax': { atMost: [journalIsBounded], atLeast: [journalIsFilled] },
} satisfies Promises;
