/** The usual shapes of a rule about a setting: a time between two events, a count, and something that must happen in time. */
import { violationAt } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { PerProcess, PROCESS_ENDS } from '../processes.js';
import { withMargin } from '../margin.js';
import type { Bound } from '../node-settings.js';
import type { Trouble } from '../causes.js';
import { applied, type Facts, forTypesOf, type On, type Row, type RowChecker, type Verdict } from './row.js';

/** Names what an event is about. Undefined if the rule does not concern this event. */
type Key = string | undefined;

/** A rule that does not know its setting and its direction yet. The table of settings tells it. */
export interface Rule extends Pick<Row, 'id'> {
  /** Completes "A node ... for at most the setting", "A node has at most so many ...", or with the unit `other`, "A correct node ...". */
  readonly what: string;
  readonly unit: 'time' | 'count' | 'other';
  start(facts: Facts, setting: string, direction: Direction): RowChecker;
}

export type Direction = 'atMost' | 'atLeast';

interface Span extends Pick<Row, 'id'> {
  readonly what: string;
  readonly from: On<Key>;
  readonly to: On<Key>;
  /** Ends the span without a verdict. */
  readonly cancel?: On<Key>;
  /** `cluster`: the events may come from different nodes, and the first one of a key counts. By default, the latest of one process does. */
  readonly across?: 'cluster';
  /** Judged only as long as no fault has delayed the runtime. */
  readonly isOnlyUndisturbed?: true;
  /** Where the time is not just the setting. Undefined to leave this span unjudged. */
  bound?(facts: Facts, from: TraceEvent, to: TraceEvent): Omit<Bound, 'setting'> | undefined;
}

/** The beginnings of the spans of each process. */
class Begun {
  readonly processes = new PerProcess(() => new Map<string, TraceEvent>());
  readonly #isShared: boolean;

  constructor(isShared: boolean) {
    this.#isShared = isShared;
  }

  of(event: TraceEvent): Map<string, TraceEvent> {
    return this.processes.of(this.#isShared ? { node: '', incarnation: 0 } : event);
  }

  observe(event: TraceEvent, from: On<Key>, cancel: On<Key>): void {
    this.processes.observe(event);
    const cancelled = applied(cancel, event);
    if (cancelled !== undefined) this.of(event).delete(cancelled);
    const key = applied(from, event);
    if (key !== undefined && !(this.#isShared && this.of(event).has(key))) this.of(event).set(key, event);
  }
}

/** Lost messages and a slow database are no excuse for a late end, since timeouts exist for them. Late timers are. Nothing excuses an early one. */
export function span({ id, what, from, to, cancel = {}, across, isOnlyUndisturbed, bound }: Span): Rule {
  return {
    id,
    what,
    unit: 'time',
    start(facts, setting, direction) {
      const begun = new Begun(across === 'cluster');
      const judge = (event: TraceEvent): Verdict => {
        const key = applied(to, event);
        const first = key === undefined ? undefined : begun.of(event).get(key);
        const begin = direction === 'atMost' ? facts.truth.punctualSince(first) : first;
        if (begin === undefined || (isOnlyUndisturbed === true && !facts.isUndisturbed)) return undefined;
        const own = bound === undefined ? {} : bound(facts, begin, event);
        return own && facts.settings[direction](begin, event, what, { setting, ...own });
      };
      const on = forTypesOf([from, to, cancel], (event) => {
        const violation = judge(event);
        begun.observe(event, from, cancel);
        return violation;
      });
      return { on };
    },
  };
}

/** @param at gives the count that an event shows. */
export function count(id: string | undefined, what: string, at: (facts: Facts) => On<number | undefined>): Rule {
  return {
    id,
    what,
    unit: 'count',
    start(facts, setting, direction) {
      const counts = at(facts);
      const on = forTypesOf([counts], (event) => {
        const counted = applied(counts, event);
        if (counted === undefined) return undefined;
        const limit = facts.settings.of(event, setting);
        if (!Number.isNaN(limit)) facts.comparisons++;
        if (!(direction === 'atMost' ? counted > limit : counted < limit)) return undefined;
        const expected = `${event.node} has ${direction === 'atMost' ? 'at most' : 'at least'} ${limit} ${what}`;
        return violationAt(event, expected, `it ignores ${setting}: it has ${counted}`);
      });
      return { on };
    },
  };
}

const AT_ENDS = Object.fromEntries(PROCESS_ENDS.map((type) => [type, true]));

interface Deadline {
  readonly what: string;
  /** `what` is the action that ends the wait, and not the wait itself. */
  readonly isAction?: boolean;
  readonly from: On<Key>;
  /** What was waited for, on any node, or makes it needless. */
  readonly until?: On<Key>;
  /** The time counts only after these troubles, and while the node runs. */
  readonly unless: readonly Trouble[];
  /** Messages that it may take besides. */
  readonly messages: number;
  micros(setting: (name: string) => number): Micros;
}

/** Something that a node must do in time. Unlike a span, it is also violated if the end never comes. */
export function deadline({ what, isAction = false, from, until = {}, unless, messages, micros }: Deadline): Rule {
  return {
    what,
    unit: 'time',
    start(facts, setting) {
      const begun = new Begun(false);
      const on = forTypesOf([from, until, AT_ENDS], (event): undefined => {
        const key = applied(until, event);
        if (key !== undefined) for (const open of begun.processes.values()) open.delete(key);
        begun.observe(event, from, {});
      });
      const tick = (now: TraceEvent): Verdict => {
        for (const open of begun.processes.values()) {
          for (const begin of open.values()) {
            const allowed = micros((name) => facts.settings.of(begin, name));
            const violation = overdue(facts, { begin, now, what, isAction, setting, unless, messages, micros: allowed });
            if (violation !== undefined) return violation;
          }
        }
        return undefined;
      };
      return { on, tick };
    },
  };
}

export interface Waiting extends Pick<Deadline, 'what' | 'isAction' | 'unless' | 'messages'> {
  readonly begin: TraceEvent;
  readonly now: TraceEvent;
  readonly setting: string;
  readonly micros: Micros;
}

/** A violation if the node of `begin` has had its time without any of the troubles. */
export function overdue({ truth, messageMicros = 0 }: Facts, waiting: Waiting): Verdict {
  const { begin, now, what, setting, unless, messages, micros } = waiting;
  const allowed = withMargin(micros + messages * messageMicros);
  if (truth.isSlow || !(now.at - begin.at > allowed)) return undefined;
  const since = Math.max(begin.at, truth.untilMicros(unless), truth.absentMicros(begin.node));
  if (now.at - since <= allowed) return undefined;
  const seen = `it ignores ${setting}: ${now.at - since} us have passed without a fault`;
  const limit = waiting.isAction === true ? `, within ${Math.round(allowed)} us` : ` for at most ${micros} us`;
  return violationAt(now, `${begin.node} ${what}${limit}`, seen, [begin.node], [begin.index]);
}
