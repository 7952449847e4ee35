/** What must hold of every commit before it is sent. A wrong head does its harm much later, when a resolution or an upgrade relies on it. */
import type { Runtime } from '../runtime.js';
import type { CommitPlan } from './commit.js';
import { appliedBy, type Head } from './records.js';

export function assertPlan({ emitter, capacities }: Runtime, plan: CommitPlan, schemaVersion: number): void {
  const { held, sequence, before, after, state, writes, reminders, outcome, forgetEpoch } = plan;
  const assert = (holds: boolean, statement: string): void => emitter.assert(holds, statement, held.actor.key);
  const shows = (head: Head, token: number, nth: number): string => appliedBy(head, token, nth, capacities.earlierTokens);

  assert(after.version === before.version + 1 && before.token <= held.token, 'each commit has the next version, and no older token');
  assert(shows(before, held.token, sequence) === 'no' && shows(after, held.token, sequence) === 'yes', 'a head shows its own commit');
  assert(shows(after, held.token, sequence + 1) === 'no' && shows(after, held.token + 1, 1) === 'no', 'a head shows no later commit');
  assert(
    before.version === 0 || shows(after, before.token, before.sequence) === 'yes',
    'a head shows the commit before it, even of another claim',
  );
  assert(
    after.earlier.every(
      ([token, last], at) => token > 0 && token < (after.earlier[at - 1]?.[0] ?? held.token) && shows(after, token, last + 1) === 'no',
    ),
    'a head lists the last commits of earlier claims, newest first',
  );
  assert(
    after.earlier
      .slice(-1)
      .every(([oldest]) => shows(after, oldest - 1, 1) === (after.earlier.length < capacities.earlierTokens ? 'no' : 'unknown')),
    'a head that may have forgotten a claim does not deny its commits',
  );
  assert(
    (after.schemaVersion ?? 0) === (state === 'unchanged' ? (before.schemaVersion ?? 0) : schemaVersion),
    'a head has the version of the code that wrote the state',
  );
  assert(
    after.chunked ===
      (before.chunked ||
        [state, ...writes.entries.values()].some((value) => value !== null && value !== 'unchanged' && value.chunks.length > 0)),
    'a head says whether a value has ever had chunks',
  );
  assert(
    after.epoch === before.epoch ? after.epochMicros >= before.epochMicros : after.epoch === before.epoch + 1 && after.epochMicros === 0,
    'an epoch goes on, or the next begins',
  );
  assert((after.epochBegan?.[0] ?? 0) <= after.epoch, 'a head knows no beginning of a later epoch');
  assert(
    forgetEpoch === null || (forgetEpoch >= 0 && forgetEpoch === after.epoch - 2 && after.epoch > before.epoch),
    'only the first commit of an epoch deletes outcomes, and only those of the last but one',
  );
  assert(outcome === null || plan.request !== null, 'only a request has an outcome');
  assert(
    plan.hasEffect || (writes.entries.size === 0 && !writes.cleared && reminders.size === 0),
    'a commit without an effect writes no key',
  );
}
