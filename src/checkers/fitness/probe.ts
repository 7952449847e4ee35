/**
 * Runs a probe before the faults and again later. Chance must not fail a healthy system, so messages take equal times meanwhile, the worst
 * round before the faults sets the limits, and one later round within them is enough.
 */
import type { Figures, MeasurementEvent } from '../../core/measurement.js';
import type { Clock, Micros, Platform } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import type { Stage } from '../../core/scenario.js';
import { SECOND } from '../../core/time.js';
import { exceededFigure, limitsAfter, worstFigures } from './comparison.js';

export interface ProbeDesign {
  /** See `Measurement.probe`. */
  readonly name: string;
  readonly roundsBefore: number;
  /** See `limitsAfter`. */
  readonly margins: Figures;
  /** For how long rounds are repeated until one is as good as before. */
  readonly recoveryMicros: Micros;
}

/** For operations that users have written, which may vary from round to round. */
export const USER_PROBE: ProbeDesign = { name: 'an operation', roundsBefore: 3, margins: { micros: 10_000 }, recoveryMicros: 30 * SECOND };

/** With the figures of each kind of operation, since slow writes would hide slower reads in one mean. */
export type RoundFigures = Figures & { readonly kinds?: ReadonlyMap<string, Figures> };
export type Round = () => Promise<RoundFigures>;

type ProbeStage = Pick<Stage, 'evenOutNetwork' | 'judged' | 'asked'>;

const PAUSE_MICROS_FIRST: Micros = SECOND / 4;
const PAUSE_MICROS_MAX: Micros = 4 * SECOND;

const CHECK = 'as-good-as-before';

const NOTHING_TO_COMPARE: Caveat = {
  id: 'never-checked/as-good-as-before',
  text: "The check 'as-good-as-before' compared nothing, because a whole round of operations failed before the faults. Find out why they fail.",
};

const NO_CALLS: Caveat = {
  id: 'never-checked/as-good-as-before/calls',
  text: "The check 'as-good-as-before' compared nothing, because its rounds of operations made no call. Add an operation that always makes one.",
};

const isEmpty = (figures: Figures): boolean => Object.keys(figures).length === 0;

export class Probe {
  readonly #design: ProbeDesign;
  readonly #stage: ProbeStage;
  #before: Figures | undefined;
  /** The time of each kind that has succeeded. */
  readonly #kindsBefore = new Map<string, Figures>();

  constructor(design: ProbeDesign, stage: ProbeStage) {
    this.#design = design;
    this.#stage = stage;
  }

  /** @param warmUp fills caches and opens connections, and is not measured. */
  async measureBefore(round: Round, warmUp?: () => Promise<unknown>): Promise<void> {
    const restore = this.#stage.evenOutNetwork();
    await warmUp?.();
    let worst: Figures = {};
    for (let rounds = 0; rounds < this.#design.roundsBefore; rounds++) {
      const { kinds = [], ...figures } = await round();
      worst = rounds === 0 ? figures : worstFigures(worst, figures);
      for (const [kind, { micros, successPercent }] of kinds) {
        const missing = `The check 'as-good-as-before' never compared '${kind}', which failed before the faults. Find out why it fails.`;
        const hasSucceeded = micros !== undefined && successPercent !== 0;
        this.#stage.asked({ id: `as-good-as-before/${kind}`, ...(!hasSucceeded && { missing }) });
        if (hasSucceeded) this.#kindsBefore.set(kind, worstFigures({ micros }, this.#kindsBefore.get(kind) ?? {}));
      }
    }
    restore();
    if (isEmpty(worst)) this.#stage.judged(CHECK, NO_CALLS);
    else if (worst.successPercent === 0) this.#stage.judged(CHECK, NOTHING_TO_COMPARE);
    else this.#before = worst;
  }

  /** Reports the last round that made a call, which `as-good-as-before` judges. `occasion` gives `Measurement.when`. */
  async measureAgain(
    { clock, tracer }: Pick<Platform, 'clock' | 'tracer'>,
    round: Round,
    occasion: string | (() => string) = 'after healing',
  ): Promise<void> {
    const before = this.#before;
    if (before === undefined) return;
    const { name, margins, recoveryMicros } = this.#design;
    const limits = limitsAfter(before, margins);
    const restore = this.#stage.evenOutNetwork();
    const untilMicros = clock.monotonicMicros() + recoveryMicros;
    const kindMargins = { micros: margins.micros ?? 0 };
    /** The kinds that have been too slow in every round so far. */
    const slow = new Map<string, Pick<MeasurementEvent, 'before' | 'after' | 'limits'>>();
    const recovered = new Set<string>();
    let after: Figures | undefined;
    for (let pause = PAUSE_MICROS_FIRST; ; pause = Math.min(2 * pause, PAUSE_MICROS_MAX)) {
      const isLast = clock.monotonicMicros() >= untilMicros;
      const { kinds = [], ...figures } = await round();
      if (!isEmpty(figures)) after = figures;
      for (const [kind, { micros, successPercent }] of kinds) {
        const first = this.#kindsBefore.get(kind);
        if (first === undefined || micros === undefined || successPercent === 0 || recovered.has(kind)) continue;
        const compared = { before: first, after: { micros }, limits: limitsAfter(first, kindMargins) };
        if (exceededFigure(compared.after, compared.limits) !== undefined) slow.set(kind, compared);
        else {
          slow.delete(kind);
          recovered.add(kind);
        }
      }
      if (isLast || (after !== undefined && slow.size === 0 && exceededFigure(after, limits) === undefined)) {
        restore();
        this.#stage.judged(CHECK, after === undefined ? NO_CALLS : undefined);
        if (after === undefined) return;
        const when = typeof occasion === 'string' ? occasion : occasion();
        tracer.emit({ type: 'fitness.measured', probe: name, when, before, after, limits } satisfies MeasurementEvent);
        if (exceededFigure(after, limits) !== undefined) return;
        for (const [kind, compared] of slow)
          tracer.emit({ type: 'fitness.measured', probe: `'${kind}'`, when, ...compared } satisfies MeasurementEvent);
        return;
      }
      await clock.sleep(pause);
    }
  }
}

/** Counts the operations of one round. */
export class Tally {
  readonly #clock: Clock;
  #operations = 0;
  #successes = 0;
  #totalMicros: Micros = 0;
  readonly #kinds = new Map<string, Tally>();
  longestMicros: Micros = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async count<T>(operation: () => Promise<T>, isSuccess: (result: T) => boolean, kind?: string): Promise<T> {
    const startMicros = this.#clock.monotonicMicros();
    const result = await operation();
    const micros = this.#clock.monotonicMicros() - startMicros;
    const succeeded = isSuccess(result);
    this.#add(micros, succeeded);
    if (kind !== undefined) {
      const own = this.#kinds.get(kind) ?? new Tally(this.#clock);
      this.#kinds.set(kind, own);
      own.#add(micros, succeeded);
    }
    return result;
  }

  #add(micros: Micros, succeeded: boolean): void {
    this.#operations += 1;
    if (succeeded) {
      this.#successes += 1;
      this.#totalMicros += micros;
    }
    this.longestMicros = Math.max(this.longestMicros, micros);
  }

  figuresByKind(): RoundFigures {
    return { ...this.figures(), kinds: new Map([...this.#kinds].map(([kind, own]) => [kind, own.figures()])) };
  }

  /** With the mean time of those that succeeded, since one timeout would outweigh all others. A round without operations has no figures. */
  figures(): Pick<Figures, 'micros' | 'successPercent'> {
    if (this.#operations === 0) return {};
    return {
      micros: Math.ceil(this.#totalMicros / Math.max(1, this.#successes)),
      successPercent: Math.floor((100 * this.#successes) / this.#operations),
    };
  }
}
