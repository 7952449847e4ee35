/**
 * A lock, a semaphore or an election. Every `acquire` is a new holder, which keeps the lock until a later operation releases it. After
 * healing, holders release it at once, since an `acquire` may wait for them.
 */
import { checkLeases, type LockTerms, wasContended } from '../../checkers/timed/leases.js';
import { checkNumber } from '../settings.js';
import type { Caller, Choice, Guarantee } from './guarantee.js';
import { expires, Holders } from './lock-holders.js';
import { failingNode, trialUpdate } from './trial-updates.js';
import type { WorkloadOptions } from './workload-types.js';

const PERMITS_MAX = 100;

const termsOf = ({ permits = 1, leaseMs = Number.POSITIVE_INFINITY }: WorkloadOptions): LockTerms => ({ permits, leaseMs });

function denial(options: WorkloadOptions, views: ReadonlyMap<string, boolean>): string | undefined {
  const node = failingNode(options, views);
  return node && `${node} is denied the lock, although no holder is left; if a lease renews itself, return 'holds'`;
}

/** The view of a node is whether all permits could be taken there. */
export const lock: Guarantee<'lock', boolean> = {
  statement: 'the lock can be taken at every node',
  functions: { acquire: 'acquire', release: 'release', renew: 'renew', holds: null },
  optional: ['renew', 'holds'],
  mayFail: ['release'],
  kinds: ['acquire', 'acquire', 'acquire', 'release', 'release', 'renew'],
  model: 'mutex',
  options: ['permits', 'leaseMs'],
  checkOptions(owner, { permits, leaseMs }) {
    const isCount = (count: number): boolean => Number.isInteger(count) && count >= 1 && count <= PERMITS_MAX;
    checkNumber(owner, 'permits', permits, `an integer from 1 to ${PERMITS_MAX}`, isCount);
    checkNumber(owner, 'leaseMs', leaseMs, 'a number from 0', (ms) => ms >= 0);
  },
  expiryMs: ({ leaseMs = 0 }) => (Number.isFinite(leaseMs) ? leaseMs : 0),
  start(system, context) {
    const { options } = context;
    const terms = termsOf(options);
    const holders = new Holders(system, context, terms);
    let hasHealed = false;
    /** A lease that renews itself is lost only if a fault outlasts it. So in half of the seeds, a holder stays as long as it can. */
    let hasIncumbent: boolean | undefined;
    async function keep(count: number, caller: Caller): Promise<void> {
      for (let left = count; left > 0; left--) {
        const holder = await holders.acquire(caller);
        if (!holder) return;
        holders.idle.add(holder);
      }
    }
    async function takeTurns({ kind, key }: Choice, caller: Caller): Promise<void> {
      const holder = [...holders.idle][key % holders.idle.size];
      // A semaphore may have more permits than there are operations.
      if (kind === 'acquire' || holder === undefined || (kind === 'renew' && system.renew === undefined))
        return keep(1 + (key % terms.permits), caller);
      holders.idle.delete(holder);
      if (kind === 'renew' && (await holders.ask('renew', holder, caller)) === true) holders.idle.add(holder);
      else await holders.leave(holder, caller);
    }
    async function challenge(caller: Caller): Promise<unknown> {
      const [incumbent] = holders.idle;
      if (incumbent === undefined) return keep(1, caller);
      if (holders.isReplaced(incumbent)) return holders.leave(incumbent, caller);
      return holders.visit(terms.permits, caller.node === incumbent.node ? caller.atNextNode() : caller);
    }
    async function visit(count: number, caller: Caller, renews?: boolean): Promise<boolean | undefined> {
      const isFree = await holders.visit(count, caller, renews);
      if (isFree !== true) await holders.releaseIndeterminate(caller);
      return isFree;
    }
    return {
      perform(choice, caller) {
        if (hasHealed) return visit(1, caller, choice.kind === 'renew');
        hasIncumbent ??= system.holds !== undefined && choice.size % 2 === 1;
        return hasIncumbent ? challenge(caller) : takeTurns(choice, caller);
      },
      probe(caller) {
        hasHealed = true;
        return holders.leaveAll(caller);
      },
      read: trialUpdate(options, (caller) => visit(terms.permits, caller)),
      // The others can go on only when its lease has ended, and it must notice that afterwards.
      beforePause: (caller) => keep(expires(terms) ? 1 : 0, caller),
      unready: (views) => denial(options, views),
      pending(views) {
        const unaware = [...holders.idle].find(({ node }) => views.has(node));
        if (unaware === undefined) return denial(options, views);
        return `holder ${unaware.id} at ${unaware.node} never learns that it has lost the lock; others have had it since`;
      },
      judge: () => checkLeases(context.history(), terms),
      whyUndecided: () =>
        wasContended(context.history(), terms)
          ? undefined
          : {
              reason: 'nobody asked for the lock while it was certainly taken, and got a response',
              remedy: "Raise 'operations' or 'leaseMs', or return 'renew'.",
            },
    };
  },
};
