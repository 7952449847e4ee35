/** A queue that hands its jobs to handlers. What the handlers of a node have completed counts as a `drain` of the model `total-queue`. */
import type { Invocation } from '../../checkers/histories/history.js';
import { timeOf } from '../../checkers/timed/timed-history.js';
import { checkWeak } from '../../checkers/weak/check-weak.js';
import { callsOf, type Finding, hasSucceeded } from '../../checkers/weak/weak-checker.js';
import { acknowledged, done, type Guarantee } from './guarantee.js';
import { listed, reader } from './sets.js';

const RULES: Readonly<Partial<Record<Finding['kind'], readonly [rule: string, seen: string]>>> = {
  unexpected: ['only jobs that were enqueued run', 'ran, and nobody had enqueued it'],
  aborted: ['only jobs that were enqueued run', 'ran, although enqueuing it had failed'],
  duplicated: ['no job runs twice', 'ran more than once'],
};

export const jobs: Guarantee<'jobs', readonly number[]> = {
  statement: 'every acknowledged job runs',
  functions: { enqueue: 'enqueue', read: 'drain' },
  kinds: ['enqueue'],
  model: 'total-queue',
  sharesWork: true,
  options: ['exactlyOnce'],
  start(system, { options, next, history }) {
    let hasReadSet = false;
    const read = reader({
      async read(client) {
        const completed = await system.read(client);
        hasReadSet ||= completed instanceof Set;
        return completed;
      },
    });
    /** Each read repeats the earlier ones of its node, so only the last counts. */
    function findings(): readonly Finding[] {
      const recorded = history();
      const lastReads = new Map<string | undefined, Invocation>();
      for (const one of acknowledged(recorded.invocations, 'drain')) lastReads.set(recorded.nodeOf(one), one);
      const invocations = [...recorded.invocations.filter(({ call }) => call.f === 'enqueue'), ...lastReads.values()];
      const { violations, allowed } = checkWeak('total-queue', { file: 'the history of jobs', invocations });
      return [...violations, ...allowed];
    }
    const waiting = (): readonly number[] => findings().flatMap(({ kind, value }) => (kind === 'lost' ? [Number(value)] : []));
    return {
      perform(_choice, caller) {
        const value = next();
        return caller.call('enqueue', value, (client) => done(system.enqueue(value, client)));
      },
      read,
      pending() {
        const values = waiting();
        return values.length === 0 ? undefined : `a job is lost or waits for ever; no handler has completed ${listed(values)}`;
      },
      hasWorkedSince(node, ms) {
        const recorded = history();
        const last = acknowledged(recorded.invocations, 'drain').findLast((one) => recorded.nodeOf(one) === node);
        const completed = last?.answer?.value;
        const requested = callsOf(recorded.invocations, 'enqueue').filter(({ call }) => timeOf(call) >= ms);
        if (!Array.isArray(completed) || !requested.some(hasSucceeded)) return undefined;
        return requested.some(({ call }) => completed.includes(call.value));
      },
      missing: () => ({ values: waiting() }),
      judge() {
        const recorded = history();
        for (const finding of findings()) {
          const words = RULES[finding.kind];
          if (words === undefined || (finding.kind === 'duplicated' && options.exactlyOnce !== true)) continue;
          const nodes = new Set(acknowledged(finding.invocations, 'drain').map((one) => recorded.nodeOf(one)));
          const text = `job ${JSON.stringify(finding.value)} ${words[1]}; it is in the reads of ${[...nodes].join(', ')}`;
          return { rule: words[0], finding: { ...finding, text } };
        }
        return undefined;
      },
      whyUndecided: () =>
        hasReadSet && options.exactlyOnce === true
          ? { reason: 'read returns a Set, which cannot show a second run', remedy: 'Return an array with one value for each run.' }
          : undefined,
    };
  },
};
