/**
 * A call whose code blocks its node for longer than a lease, or makes it crash, would be started again on one node after the other. So a
 * call that a lost node may have been serving is on trial where it is started again: the lease of its actor names it, and no other call is
 * on trial on this node. If this node is lost as well before the trial ends, the name stays, and the call is suspected.
 *
 * Any call with a key may be such a call, but nearly all are new. They get a trial only if none is running, unless `awaitsTrial` picks them.
 *
 * A trial ends with the call, or when the node has shown life beside it for a while. So only a call that takes its node down at once is
 * refused, and not a long one whose nodes failed for other reasons.
 *
 * A name also stays while the database is down. So its node keeps trying to remove it, and a node that finds a new name allows a moment for that.
 *
 * That is no proof: a busy node that is killed has some innocent call on trial too. So a suspected call is refused only for the length of a
 * lease, and then gets another trial. Each further loss makes the refusal longer. This time counts on wall clocks, because the actor may move
 * meanwhile. A wrong clock changes only how long the call is refused.
 */
import type { Clock, Micros } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { buggified } from '../buggify.js';
import type { Call } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import type { ActorRef, RequestId } from '../values/ids.js';
import { leaseRecord, type NamedTrial } from '../storage/records.js';
import type { Runtime } from '../runtime.js';
import { inTransaction } from '../storage/store.js';
import { REAL_CAPACITIES } from '../settings/capacities.js';
import type { HeldClaim } from '../ownership/held-claim.js';

/** How long a node must show life beside the code of a call. */
const TRIAL_MICROS: Micros = 100_000;
/** Long enough that a node is lost during the trials of innocent calls. */
const LONG_TRIAL_MICROS: Micros = 10_000_000;
/** A timer that is later than this was held up by code that blocks the node. */
const LATE_MICROS: Micros = 1_000_000;
/** How long a call waits for its trial. It is started without one after that: a dead node may have had very many calls. */
const TURN_MICROS: Micros = 1_000_000;
/** Between attempts to remove a name. */
const REMOVAL_PAUSE_MICROS: Micros = 100_000;
/** How long a node that is still up takes to remove a name once the database is back: a backoff and a transaction. */
const REMOVAL_MICROS: Micros = 2 * SECOND;
/** Each further lost trial multiplies the time of the refusal by this. */
const REFUSAL_GROWTH = 4;
const REFUSAL_MICROS_MAX: Micros = 3_600 * SECOND;
/** After this time a lost trial is forgotten, so that the calls of its actor need no trials any more. */
const REMEMBERED_MICROS: Micros = 2 * REFUSAL_MICROS_MAX;

export interface Trial {
  /** A node was lost in an earlier trial of this call, so it must not start for this long. 0 when it may start. */
  readonly refusedMicros: Micros;
  /** The call has ended. Resolves when its name is gone, or the first attempt to remove it has failed. */
  end(): Promise<void>;
}

export interface TrialLeases {
  mayServe(held: HeldClaim): boolean;
  /** Resolves when no renewal of this lease is under way or about to begin. */
  renewal(held: HeldClaim): Promise<void> | undefined;
  /** Whether the node has stopped. */
  isClosed(): boolean;
}

/** Follows a failed removal of a name. `attempt` resolves to true when no further one is needed. */
async function retryRemoval(attempt: () => Promise<boolean>, clock: Clock): Promise<void> {
  do await clock.sleep(REMOVAL_PAUSE_MICROS);
  while (!(await attempt()));
}

/** Whether a call waits for its turn. `isFirst`: no call of this activation has asked for a trial yet. */
export const awaitsTrial = ({ isRetry, request }: Call, { suspects }: HeldClaim, isFirst: boolean): boolean =>
  isFirst || isRetry === true || suspects?.includes(request) === true;

const NO_TRIAL: Trial = { refusedMicros: 0, end: () => Promise.resolve() };

/** A time in the future comes from a clock that is wrong. It must not prolong a refusal by the error of that clock. */
const ageOf = ([, , , foundMicros]: NamedTrial, now: Micros): Micros => Math.abs(now - (foundMicros ?? now));

/** Decides whether a call may start under this token at this wall time, and what the lease names afterwards. */
export function judgeTrial(
  before: readonly NamedTrial[],
  {
    request,
    token,
    now,
    leaseMicros,
  }: { readonly request: RequestId; readonly token: number; readonly now: Micros; readonly leaseMicros: Micros },
  namedMax = REAL_CAPACITIES.namedTrials,
): { readonly trials: readonly NamedTrial[]; readonly refusedMicros: Micros } {
  const trials = before
    .map((trial): NamedTrial => (trial[1] === token ? trial : [trial[0], trial[1], trial[2] ?? 0, trial[3] ?? now]))
    .filter((trial) => ageOf(trial, now) < REMEMBERED_MICROS);
  const earlier = trials.find(([name]) => name === request);
  let lost = earlier?.[2] ?? 0;
  if (earlier !== undefined && earlier[1] !== token) {
    const refusedMicros = Math.min(leaseMicros * REFUSAL_GROWTH ** lost, REFUSAL_MICROS_MAX) - ageOf(earlier, now);
    if (refusedMicros > 0) return { trials, refusedMicros };
    lost += 1;
  }
  const own: NamedTrial = lost === 0 ? [request, token] : [request, token, lost];
  return { trials: [...trials.filter(([name]) => name !== request), own].slice(-namedMax), refusedMicros: 0 };
}

export class Trials {
  readonly #runtime: Runtime;
  readonly #leases: TrialLeases;
  readonly #waiting = new Set<() => void>();
  #busy = false;

  constructor(runtime: Runtime, leases: TrialLeases) {
    this.#runtime = runtime;
    this.#leases = leases;
    runtime.emitter.gauge('waiting trials', 'work', () => this.#waiting.size + Number(this.#busy));
  }

  get isBusy(): boolean {
    return this.#busy;
  }

  /** Begins the trial of a call that is about to start. Never rejects: without the database there is none. */
  begin(held: HeldClaim, request: RequestId): Promise<Trial> {
    return this.#begin(held, request, false);
  }

  /** @param hasWaited whether the node that left a name of this call has had its time to remove it. */
  async #begin(held: HeldClaim, request: RequestId, hasWaited: boolean): Promise<Trial> {
    const { config, deadlines, emitter, platform } = this.#runtime;
    const { clock } = platform;
    if (!(await this.#turn())) return NO_TRIAL;
    emitter.assert(this.#busy, 'one call at a time is on trial', held.actor.key);
    let refusedMicros = 0;
    let isNew = false as boolean;
    const isJudged = await this.#change(held, (before) => {
      isNew =
        !hasWaited &&
        before.some((trial) => trial[0] === request && trial[1] !== held.token && ageOf(trial, clock.wallMicros()) < REMOVAL_MICROS);
      if (isNew) return before;
      const call = { request, token: held.token, now: clock.wallMicros(), leaseMicros: config.leaseMicros };
      const judged = judgeTrial(before, call, this.#runtime.capacities.namedTrials);
      ({ refusedMicros } = judged);
      emitter.assert(judged.trials.filter(([name]) => name === request).length === 1, 'a lease names a judged call once', held.actor.key);
      emitter.assert(
        refusedMicros > 0 === judged.trials.some(([name, token]) => name === request && token !== held.token),
        'a call is refused exactly while the lease names its trial under an earlier claim',
        held.actor.key,
      );
      emitter.assert(
        judged.trials.every(
          ([name, token, lost = 0, found]) =>
            lost >= 0 && (token === held.token || found !== undefined) && (name === request || before.some(([other]) => other === name)),
        ),
        'every lost trial has the time at which it was found',
        held.actor.key,
      );
      // Repeated refusals write nothing, so they do not conflict with renewals.
      return refusedMicros > 0 && JSON.stringify(judged.trials) === JSON.stringify(before) ? before : judged.trials;
    });
    if (isNew) {
      this.#next();
      await clock.sleep(REMOVAL_MICROS);
      return this.#begin(held, request, true);
    }
    if (isJudged && refusedMicros > 0) {
      emitter.emit({ type: 'invoke.suspected', actor: held.actor.key, request, refusedMicros });
      this.#next();
      return { ...NO_TRIAL, refusedMicros };
    }
    const endMicros = clock.monotonicMicros() + (buggified(platform, 'trial/long') ? LONG_TRIAL_MICROS : TRIAL_MICROS);
    let ended: Promise<void> | undefined;
    const end = (): Promise<void> => {
      lives.clear();
      ended ??= this.#end(held, request, endMicros);
      return ended;
    };
    const lives = deadlines.at(endMicros, () => void end());
    return { refusedMicros: 0, end };
  }

  async #end(held: HeldClaim, request: RequestId, endMicros: Micros): Promise<void> {
    const { platform } = this.#runtime;
    const wasBlocked = platform.clock.monotonicMicros() > endMicros + LATE_MICROS;
    if (wasBlocked && !this.#leases.mayServe(held)) return this.#next();

    const remove = (): Promise<boolean> =>
      this.#change(held, (trials) => trials.filter(([name, token]) => name !== request || token !== held.token));
    if (await remove()) return this.#next();
    // The next trial waits for this, so a node has at most one name to remove.
    void retryRemoval(async () => this.#leases.isClosed() || remove(), platform.clock).then(() => this.#next());
  }

  /** Waits until no other call is on trial. Returns false when that takes too long. */
  #turn(): Promise<boolean> {
    if (!this.#busy) {
      this.#busy = true;
      return Promise.resolve(true);
    }
    const { deadlines, platform } = this.#runtime;
    return new Promise((resolve) => {
      const take = (): void => {
        late.clear();
        resolve(true);
      };
      this.#waiting.add(take);
      const late = deadlines.at(platform.clock.monotonicMicros() + TURN_MICROS, () => {
        this.#waiting.delete(take);
        resolve(false);
      });
    });
  }

  #next(): void {
    this.#runtime.emitter.assert(this.#busy, 'only a call that has its turn ends it');
    const [first] = this.#waiting;
    if (first === undefined) {
      this.#busy = false;
      return;
    }
    this.#waiting.delete(first);
    first();
  }

  /**
   * Changes the trials that the lease names, also when another claim holds it by now: that says nothing about who may serve. The version of the
   * lease stays, because other nodes judge by it whether the holder lives. Resolves to false if the database did not respond.
   */
  async #change(held: HeldClaim, change: (trials: readonly NamedTrial[]) => readonly NamedTrial[]): Promise<boolean> {
    const { actor, keys } = held;
    // Both write the lease. Trials in a row would make a renewal conflict until the lease is over, and that loss causes further trials.
    await this.#leases.renewal(held);
    try {
      await inTransaction(this.#runtime, `trial of a call of ${actor.key}`, async (transaction) => {
        const lease = leaseRecord.decode(await transaction.get(keys.lease), actor.key);
        if (lease === undefined) return;
        const { trials: before = [], ...rest } = lease;
        const trials = change(before);
        this.#runtime.emitter.assert(
          trials.length <= Math.max(before.length, this.#runtime.capacities.namedTrials),
          'a lease names a bounded number of trials',
          actor.key,
        );
        if (trials !== before) transaction.set(keys.lease, leaseRecord.encode(trials.length === 0 ? rest : { ...rest, trials }));
      });
      return true;
    } catch (error) {
      if (!(error instanceof KelpieError)) throw error;
      return error.code !== 'store-unavailable';
    }
  }
}

/** Why a call is not started again. The earlier runs may have called other actors, which may have taken effect. */
export const refusedAfterTrial = (operation: string, { key }: ActorRef, refusedMicros: Micros): KelpieError =>
  new KelpieError(
    'actor-error',
    `${operation} of ${key} is not started again for ${Math.ceil(refusedMicros / SECOND)} s: a node was lost, or cut off from the database, just after it started this call. Its code may block the node for longer than a lease, or make it crash. If the node failed for another reason, repeat the call with the same key after that time`,
    { unsure: true },
  );

export { REMOVAL_MICROS };
