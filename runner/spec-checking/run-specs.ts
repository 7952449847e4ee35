/** The checks of one run against all its specs: through their state graphs while it runs, and by TLC after its end. */
import type { Switches } from '../../src/core/defaults.js';
import type { Mapping } from '../../src/core/mapping.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Caveat, Run, SpecReport, Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Witness } from '../../src/core/witness.js';
import type { RunConformance } from '../../src/sim/simulate-options.js';
import { Conformance } from './conformance/conformance.js';
import { withEmptyRunCheck } from './conformance/empty-runs.js';
import type { SpecSteps } from './follow/follow.js';
import { followerOf, isFollowable } from './follow/followers.js';
import type { EventFinder, JudgeOptions } from './follow/judge.js';
import { StepRecorder } from './follow/step-recorder.js';
import { checksProperties, type SpecWay } from './spec-ways.js';

export interface RunSpecsOptions extends Pick<Switches, 'defaults'> {
  /** TLC follows every spec that it can, as with `--tlc`. */
  readonly tlc?: boolean | undefined;
  /** Other checkers may have further specs of the run. */
  readonly isPartial?: boolean;
}

interface Recorded {
  readonly way: SpecWay;
  readonly recorder: StepRecorder;
}

export class RunSpecs implements RunConformance {
  readonly graphs: Conformance;
  readonly #ways: readonly SpecWay[];
  readonly #isAsked: boolean;
  readonly #isPartial: boolean;
  readonly #recorded: readonly Recorded[];

  constructor(ways: readonly SpecWay[], options: RunSpecsOptions) {
    this.#ways = ways;
    this.#isAsked = options.tlc === true;
    this.#isPartial = options.isPartial === true;
    this.graphs = new Conformance(ways.flatMap(({ tracker }) => tracker ?? []));
    // Only a run shows whether a user's steps are all in the graph.
    this.#recorded = ways
      .filter(({ mapping }) => mapping.written !== undefined || (this.#isAsked && isFollowable(mapping)))
      .map((way) => ({ way, recorder: new StepRecorder(way.mapping, checksProperties(options)) }));
  }

  /** What `simulate` takes. It also fails a run in which a user's mapping observes nothing. */
  get conformance(): RunConformance {
    return withEmptyRunCheck(this, this.#mappings, this.#isPartial);
  }

  /** A recorded trace has their testimony even without `--tlc`, so that TLC can follow it later. */
  witnesses(isRecorded: boolean): readonly Witness[] {
    return isRecorded || this.#isAsked ? this.#ways.flatMap(({ mapping }) => mapping.withValues?.witness ?? []) : [];
  }

  observe(event: TraceEvent): void {
    this.graphs.observe(event);
    for (const { recorder } of this.#recorded) recorder.observe(event);
  }

  violations(): readonly Violation[] {
    const byGraphs = this.graphs.violations().filter(({ invariant }) => !this.graphs.isBeyondGraph(invariant));
    const mistakes = this.#recorded.flatMap((one) => {
      const { recorder } = one;
      if (byGraphs.some(({ invariant }) => invariant === recorder.mapping.module)) return [];
      const isWanted = this.#isFollowed(one) || recorder.isMistakeOfState;
      return (isWanted ? recorder.mistake : undefined) ?? (this.#lacksGraph(one) ? recorder.unreadable : undefined) ?? [];
    });
    return [...byGraphs, ...mistakes];
  }

  report(): Record<string, SpecReport> {
    const ofTlc = this.#recorded
      .filter((one) => this.#lacksGraph(one))
      .map(({ recorder }) => [recorder.mapping.module, recorder.report()] as const);
    return { ...this.graphs.report(), ...Object.fromEntries(ofTlc) };
  }

  /** What TLC has to judge. */
  steps(): readonly SpecSteps[] {
    return this.#followed().map(({ recorder }) => recorder.steps());
  }

  /** The run with what its specs have left unchecked, for a caller that gives `steps` to TLC itself. */
  withCaveats(run: Run): Run {
    const own = this.#recorded.flatMap((one) => caveatsOf(one, this.#followed().includes(one)));
    return own.length === 0 ? run : { ...run, caveats: [...(run.caveats ?? []), ...own].sort((a, b) => (a.id < b.id ? -1 : 1)) };
  }

  /** Rejects with UsageError if TLC is missing, or cannot read a spec. */
  async conclude(simulated: Run, options: JudgeOptions = { explains: true }): Promise<Run> {
    const run = this.withCaveats(simulated);
    const steps = this.steps();
    if (steps.length === 0 && run.verdict === 'spec-divergence' && options.explains) return this.#withReasons(run, options);
    // A run that has failed needs no second reason, unless the user wants TLC's opinion of it.
    if (steps.length === 0 || (run.verdict !== 'pass' && !(this.#isAsked && options.explains))) return run;
    const { followedOf, judgeAll, verdictAfter } = await import('./follow/judge.js');
    const [judgements = []] = await judgeAll([steps], this.#mappings, options);
    const spec = { ...run.spec };
    for (const judgement of judgements) {
      const own = spec[judgement.module];
      const rejected = judgement.objections.filter(({ kind }) => kind === 'rejected').length;
      if (own !== undefined)
        spec[judgement.module] = { ...own, divergences: Math.max(own.divergences, rejected), tlc: followedOf(judgement) };
    }
    if (run.verdict === 'pass') return { ...run, spec, ...verdictAfter(judgements, this.#eventOf) };
    return { ...(options.explains ? await this.#withReasons(run, options) : run), spec };
  }

  /** A graph knows that a step is missing, but not why. An installed TLC adds that to the expectation, which is no part of a failure's id. */
  async #withReasons(run: Run, options: JudgeOptions): Promise<Run> {
    const diverged = this.#recorded.filter(({ recorder }) => {
      const isWhole = recorder.mistake === undefined && recorder.unreadable === undefined;
      return isWhole && recorder.mapping.written !== undefined && (run.spec[recorder.mapping.module]?.divergences ?? 0) > 0;
    });
    if (diverged.length === 0) return run;
    const { judgeAll, violationsOf } = await import('./follow/judge.js');
    const steps = diverged.map(({ recorder }) => recorder.steps());
    const [judgements = []] = await judgeAll([steps], this.#mappings, options).catch((error: unknown) => {
      if (error instanceof UsageError) return [];
      throw error;
    });
    const ofTlc = judgements.flatMap((judgement) => violationsOf(judgement, this.#eventOf));
    const violations = run.violations.map((violation) => {
      const same = ofTlc.find(({ invariant, event }) => invariant === violation.invariant && event === violation.event);
      return same === undefined ? violation : { ...violation, expected: `${violation.expected}. ${same.seen}` };
    });
    return { ...run, violations };
  }

  readonly #eventOf: EventFinder = (module, instance, step) =>
    this.#recorded.find(({ way }) => way.mapping.module === module)?.recorder.eventOf(instance, step);

  get #mappings(): readonly Mapping[] {
    return this.#ways.map(({ mapping }) => mapping);
  }

  #lacksGraph({ way }: Recorded): boolean {
    return way.tracker === undefined || this.graphs.isBeyondGraph(way.mapping.module);
  }

  #isFollowed(one: Recorded): boolean {
    return (this.#isAsked || one.way.needsTlc !== undefined || this.#lacksGraph(one)) && one.recorder.unreadable === undefined;
  }

  #followed(): readonly Recorded[] {
    return this.#recorded.filter((one) => this.#isFollowed(one) && one.recorder.mistake === undefined);
  }
}

function caveatsOf({ way, recorder }: Recorded, isFollowed: boolean): readonly Caveat[] {
  const { mapping, needsTlc, unchecked } = way;
  const { module } = mapping;
  const caveats: Caveat[] = [];
  const add = (subject: string, text: string): number => caveats.push({ id: `spec/${module}/${subject}`, text });
  const dropped = isFollowed ? followerOf(mapping).spec.dropped : [];
  if (dropped.length > 0)
    add('dropped', `TLC follows runs through ${module} without ${dropped.join(', ')}. 'spec check' uses the whole configuration.`);
  if (recorder.foreign !== undefined) add('state', `A state is not compared with ${module}: ${recorder.foreign}.`);
  if (isFollowed) return caveats;
  if (needsTlc !== undefined && recorder.unreadable !== undefined)
    add(
      'properties',
      `In the spec ${module}, ${needsTlc}. TLC does not check that, because the mapping has a function still; use state instead.`,
    );
  return unchecked === undefined ? caveats : [...caveats, unchecked];
}
