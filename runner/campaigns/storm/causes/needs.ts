/**
 * Finds the effects of faults that a failure needs. It takes them away one by one, the most severe first, and keeps those without which
 * the failure is gone. A crash stays while its side effects go, so a bug of every restart is not blamed on the loss of unsynced data.
 */
import { plannedNeedsOf, isPlannedNeed } from '../../../../src/core/planned-needs.js';
import { allowsAnywhere } from '../../../../src/core/effect-limits.js';
import type { Fault } from '../../../../src/core/fault.js';
import { isFaultEffect, mainEffects, mildestFirst, SIDE_EFFECTS } from '../../../../src/core/fault-effects.js';
import type { FaultDraw, Run } from '../../../../src/core/run.js';
import { failsAlike, verdictOf } from '../../../runs/case-verdict.js';
import type { Rerunner } from '../../../runs/reruns.js';
import { WORK_PER_SECOND } from '../../../runs/work.js';
import type { Examined, Needs } from './causes.js';

/** Without a fault, a run may go on for much longer. One that does more work than this tells nothing. */
const workMaxOf = ({ events }: Run): number => 10 * (events + WORK_PER_SECOND);

export type DeclaredFault = Pick<Fault, 'id' | 'effects' | 'effectsWith'>;

/** The id stands for the effects of a fault that declares none. */
export function effectsOf(id: string, faults: readonly DeclaredFault[], params?: FaultDraw['params']): readonly string[] {
  const fault = faults.find((one) => one.id === id);
  const effects = (params && fault?.effectsWith?.(params)) ?? fault?.effects;
  return Array.isArray(effects) && effects.length > 0 ? effects.map(String) : [id];
}

export interface NeedsOptions {
  readonly faults: readonly DeclaredFault[];
  readonly rerun: Rerunner;
  readonly rerunsMax: number;
  /** While all causes so far are accepted, the search goes on for one that they hide. */
  readonly isAccepted: (needs: Needs) => boolean;
}

export async function needsOf(run: Run, options: NeedsOptions): Promise<Omit<Examined, 'position'>> {
  const trials = new Trials(run, options);
  const causes: Needs[] = [];
  // Sets of effects with which the run may still fail. The loop adds to them.
  const open = [trials.effects];
  const result = (isComplete: boolean): Omit<Examined, 'position'> => ({ causes, isComplete, reruns: trials.reruns });
  for (const allowed of open) {
    let cause = causes.find((needs) => needs.every((effect) => allowed.includes(effect)));
    if (cause === undefined) {
      if (!causes.every(options.isAccepted)) trials.stop();
      const fails = await trials.failsWith(allowed);
      if (fails === false) continue;
      cause = fails && (await fewest(allowed, trials));
      if (cause === undefined) return result(false);
      causes.push(cause);
    }
    open.push(...cause.map((effect) => without(allowed, effect)));
  }
  return result(true);
}

const without = (effects: Needs, effect: string): Needs => effects.filter((other) => other !== effect);

/** Undefined if a rerun has no answer. */
async function fewest(allowed: Needs, trials: Trials): Promise<Needs | undefined> {
  const absences = allowed.filter(isPlannedNeed);
  const failsWithoutFaults = await trials.failsWith(absences);
  if (failsWithoutFaults === undefined) return undefined;
  // Absences count only if no fault is needed. Taking one away changes all that follows, and so what a fault hits.
  const suspects = failsWithoutFaults ? absences : allowed.filter((effect) => !isPlannedNeed(effect));
  let kept = failsWithoutFaults ? absences : allowed;
  for (const effect of suspects.toReversed()) {
    const fails = await trials.failsWith(without(kept, effect));
    if (fails === undefined) return undefined;
    if (fails) kept = without(kept, effect);
  }
  const needs = trials.actingOf(kept).filter((effect) => suspects.includes(effect));
  // Beside another fault, a delay mostly shifts the moment at which that one hits, as another seed would.
  return needs.length > 1 ? without(needs, 'delay') : needs;
}

interface Episode {
  readonly label: string;
  readonly effects: readonly string[];
  readonly hasFired: boolean;
}

const isAllowed = ({ effects }: Episode, allowed: Needs): boolean => mainEffects(effects).every((effect) => allowed.includes(effect));

/** Runs the case with only some effects, and each set of them once. */
class Trials {
  /** Of the faults that fired, and the absences of the workload. */
  readonly effects: Needs;
  reruns = 0;
  #rerunsMax: number;
  readonly #run: Run;
  readonly #rerun: Rerunner;
  readonly #episodes: readonly Episode[];
  readonly #known = new Map<string, boolean>();

  constructor(run: Run, { faults, rerun, rerunsMax }: NeedsOptions) {
    this.#run = run;
    this.#rerun = rerun;
    this.#rerunsMax = rerunsMax;
    const episodes = run.case.faults.map(({ id, label, params }) => ({
      label,
      effects: effectsOf(id, faults, params).filter((effect) => !isFaultEffect(effect) || allowsAnywhere(run.case.effectLimits, effect)),
      hasFired: run.faults.some((report) => report.id === id && report.fired > 0 && report.idleEpisodes?.includes(label) !== true),
    }));
    this.#episodes = [...episodes, ...plannedNeedsOf(run.case).map((label) => ({ label, effects: [label], hasFired: true }))];
    this.effects = mildestFirst(this.#episodes.flatMap(({ effects, hasFired }) => (hasFired ? effects : [])));
    this.#known.set(this.effects.join(), true);
  }

  /** From now on, only what is known has an answer. */
  stop(): void {
    this.#rerunsMax = 0;
  }

  /** Those of the effects that a fault still has when no other ones are allowed. */
  actingOf(allowed: Needs): Needs {
    const acting = this.#episodes.filter((episode) => episode.hasFired && isAllowed(episode, allowed));
    return allowed.filter((effect) => acting.some(({ effects }) => effects.includes(effect)));
  }

  /** Undefined if no rerun is left, or it did not come to its end. */
  async failsWith(allowed: Needs): Promise<boolean | undefined> {
    const acting = this.actingOf(allowed);
    const known = this.#known.get(acting.join());
    if (known !== undefined || this.reruns >= this.#rerunsMax) return known;
    this.reruns++;
    const disabled = [
      ...this.#episodes.filter((episode) => !isAllowed(episode, acting)).map(({ label }) => label),
      ...SIDE_EFFECTS.filter((effect) => !acting.includes(effect)),
    ];
    const { verdict, limited } = await this.#rerun({ disabled }, false, { work: workMaxOf(this.#run), busyMs: Number.POSITIVE_INFINITY });
    if (limited !== undefined || verdict.traceHash === '') return undefined;
    const fails = failsAlike(verdictOf(this.#run), verdict);
    this.#known.set(acting.join(), fails);
    return fails;
  }
}
