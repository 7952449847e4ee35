/** The checks of one run against all its specs: through their state graphs while it runs, and by the evaluator or TLC after its end. */
import type { Mapping } from '../../src/core/mapping.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Caveat, Run, SpecReport, Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Witness } from '../../src/core/witness.js';
import type { RunConformance } from '../../src/sim/simulate-options.js';
import { Conformance } from './conformance/conformance.js';
import { observationsIn, withEmptyRunCheck } from './conformance/empty-runs.js';
import { awaitsSteps, type SpecSteps } from './follow/follow.js';
import { followerOf, hasValues } from './follow/followers.js';
import type { JudgeOptions } from './follow/judge.js';
import { type EventFinder, followedOf, type SpecJudgement, verdictAfter, violationsOf } from './follow/judgement.js';
import { StepRecorder } from './follow/step-recorder.js';
import type { StateGraph } from './model-checkers/state-graph.js';
import { PathRecorder } from './path-recorder.js';
import type { SpecWay } from './spec-ways.js';

export interface RunSpecsOptions {
  /** TLC follows every spec that it can, as with `--tlc`. */
  readonly tlc?: boolean | undefined;
  /** TLC leaves out the specs that have only a small model. */
  readonly skipsPaths?: boolean;
  /** For a stored trace, which may be older than the witnesses: TLC leaves out the specs whose witness is missing. */
  readonly needsWitnesses?: boolean;
  /** TLC judges only the instances with this name. */
  readonly instance?: string | undefined;
  /** Other checkers may have further specs of the run. */
  readonly isPartial?: boolean;
}

interface Recorded {
  readonly way: SpecWay;
  readonly recorder: StepRecorder;
}

const graphOf = ({ tracker }: SpecWay): StateGraph | undefined => (tracker !== undefined && 'graph' in tracker ? tracker.graph : undefined);

/** What the judges of its steps need of a run, and may change. */
export type Concluded = Pick<
  Run,
  'verdict' | 'violations' | 'reason' | 'briefReason' | 'spec' | 'caveats' | 'thrown' | 'uncaught' | 'isUnhandledRejection' | 'assertion'
>;

export class RunSpecs implements RunConformance {
  readonly graphs: Conformance;
  readonly #ways: readonly SpecWay[];
  readonly #isAsked: boolean;
  readonly #options: RunSpecsOptions;
  readonly #recorded: readonly Recorded[];
  readonly #paths: readonly { readonly way: SpecWay; readonly recorder: PathRecorder; readonly plain: StepRecorder | undefined }[];

  constructor(ways: readonly SpecWay[], options: RunSpecsOptions) {
    this.#ways = ways;
    this.#isAsked = options.tlc === true;
    this.#options = options;
    this.graphs = new Conformance(ways.flatMap(({ tracker }) => tracker ?? []));
    // Only a run shows whether a user's steps are all in the graph.
    this.#recorded = ways
      .filter(({ mapping }) => mapping.written !== undefined || (this.#isAsked && hasValues(mapping)))
      .map((way) => ({ way, recorder: new StepRecorder(way.mapping, graphOf(way)) }));
    this.#paths = ways
      .filter(({ mapping }) => this.#isAsked && mapping.withValues === undefined && (hasValues(mapping) || options.skipsPaths !== true))
      .map((way) => ({ way, recorder: new PathRecorder(way.mapping), plain: this.#recorded.find((one) => one.way === way)?.recorder }));
  }

  /** What `simulate` takes. It also fails a run in which a user's mapping observes nothing. */
  get conformance(): RunConformance {
    return withEmptyRunCheck(this, this.#mappings, this.#options.isPartial);
  }

  /** A recorded trace has their testimony even without `--tlc`, so that TLC can follow it later. */
  witnesses(isRecorded: boolean): readonly Witness[] {
    return isRecorded || this.#isAsked ? this.#ways.flatMap(({ mapping }) => mapping.withValues?.witness ?? []) : [];
  }

  observe(event: TraceEvent): void {
    this.graphs.observe(event);
    for (const { recorder } of this.#recorded) recorder.observe(event);
    for (const { recorder, plain } of this.#paths) if (plain?.mistake === undefined) recorder.observe(event);
  }

  violations(): readonly Violation[] {
    const byGraphs = this.graphs.violations().filter(({ invariant }) => this.graphs.mistakeIn(invariant)?.isBeyondGraph !== true);
    const mistakes = this.#recorded.flatMap((one) => {
      const { recorder } = one;
      if (byGraphs.some(({ invariant }) => invariant === recorder.mapping.module)) return [];
      const isWanted = this.#isFollowed(one) || recorder.isMistakeOfState;
      return (isWanted ? recorder.mistake : undefined) ?? (this.#lacksGraph(one) ? recorder.unreadable : undefined) ?? [];
    });
    return [...byGraphs, ...mistakes];
  }

  report(): Record<string, SpecReport> {
    const withoutGraph = this.#recorded
      .filter((one) => this.#lacksGraph(one))
      .map(({ recorder }) => [recorder.mapping.module, recorder.report()] as const);
    return { ...this.graphs.report(), ...Object.fromEntries(withoutGraph) };
  }

  /** What TLC has to judge. */
  steps(): readonly SpecSteps[] {
    const reports = this.#paths.length === 0 ? {} : this.graphs.report();
    const paths = this.#paths.flatMap(({ way: { mapping, tracker }, recorder, plain }) => {
      const report = reports[mapping.module];
      const isWanted = plain === undefined || (plain.unreadable !== undefined && this.graphs.mistakeIn(mapping.module) === undefined);
      if (tracker === undefined || !isWanted || observationsIn(report) === 0) return [];
      return recorder.steps('make' in tracker ? tracker.make() : tracker, report?.steps ?? 0);
    });
    const forTlc = this.#followed().filter(({ way }) => this.#isAsked || way.evaluator === undefined);
    return [...forTlc.map(({ recorder }) => recorder.steps()), ...paths].map((all) => this.#ofInstance(all));
  }

  /** What the evaluator has to judge. */
  evaluatedSteps(): readonly SpecSteps[] {
    return this.#evaluated().map(({ recorder }) => this.#ofInstance(recorder.steps()));
  }

  /** The run after everything but TLC, and with what its specs have left unchecked. For a caller that gives `steps` to TLC itself. */
  async withoutTlc<R extends Concluded>(simulated: R, { explains, signal }: JudgeOptions = { explains: false }): Promise<R> {
    const own = this.#recorded.flatMap((one) => caveatsOf(one, this.#isAsked || this.#followed().includes(one)));
    const caveats = [...(simulated.caveats ?? []), ...own].sort((a, b) => (a.id < b.id ? -1 : 1));
    const run = own.length === 0 ? simulated : { ...simulated, caveats };
    const judgements = await this.#evaluate(awaitsSteps(run.verdict) || explains ? this.#evaluated() : [], signal);
    // Where the evaluator has no verdict, that of a TLC that was asked for counts alone.
    const counted = judgements.filter((one) => !this.#isAsked || followedOf(one).result !== 'undecided');
    return this.#after(run, counted, await this.#evaluate(this.#diverged(run), signal));
  }

  /** Rejects with UsageError if TLC is needed and missing, or cannot read a spec. */
  async conclude<R extends Concluded>(simulated: R, options: JudgeOptions = { explains: true }): Promise<R> {
    const run = await this.withoutTlc(simulated, options);
    if (!awaitsSteps(run.verdict) && !options.explains) return run;
    const steps = this.steps();
    const diverged = this.#diverged(run).filter(({ way }) => way.evaluator === undefined);
    if (steps.length + diverged.length === 0) return run;
    const { judgeAll } = await import('./follow/judge.js');
    const runs = [steps, diverged.map(({ recorder }) => this.#ofInstance(recorder.steps()))];
    const [judgements = [], reasons = []] = await judgeAll(runs, this.#mappings, options).catch((error: unknown) => {
      if (error instanceof UsageError && steps.length === 0) return [];
      throw error;
    });
    return this.#after(run, judgements, reasons);
  }

  /** @param reasons only explain what a graph has rejected */
  #after<R extends Concluded>(run: R, judgements: readonly SpecJudgement[], reasons: readonly SpecJudgement[]): R {
    if (judgements.length + reasons.length === 0) return run;
    const spec = { ...run.spec };
    for (const judgement of judgements) {
      const own = spec[judgement.module];
      const rejected = judgement.objections.filter(({ kind }) => kind === 'rejected').length;
      const followed = { [judgement.engine === 'tlc' ? 'tlc' : 'evaluated']: followedOf(judgement) };
      if (own !== undefined) spec[judgement.module] = { ...own, divergences: Math.max(own.divergences, rejected), ...followed };
    }
    const after = verdictAfter(run.verdict, judgements, this.#eventOf);
    if (after !== undefined) {
      const { reason: _reason, briefReason: _brief, ...withoutReason } = run;
      const { thrown: _thrown, uncaught: _uncaught, assertion: _assertion, isUnhandledRejection: _isRejection, ...rest } = withoutReason;
      return { ...rest, spec, ...after } as R;
    }
    let { violations } = run;
    for (const judgement of [...judgements, ...reasons]) {
      if (run.spec[judgement.module]?.evaluated?.result !== 'rejected')
        violations = withReasons(violations, violationsOf(judgement, this.#eventOf), judgement.engine);
    }
    return { ...run, spec, violations };
  }

  /** A graph knows that a step is missing, but not why. */
  #diverged({ spec }: Concluded): readonly Recorded[] {
    return this.#recorded.filter((one) => {
      const { mistake, unreadable, mapping } = one.recorder;
      return (mistake ?? unreadable) === undefined && !this.#isFollowed(one) && (spec[mapping.module]?.divergences ?? 0) > 0;
    });
  }

  #evaluated(): readonly Recorded[] {
    return this.#followed().filter((one) => one.way.evaluator !== undefined && this.#needsValues(one));
  }

  async #evaluate(specs: readonly Recorded[], signal: AbortSignal | undefined): Promise<readonly SpecJudgement[]> {
    const judgements: SpecJudgement[] = [];
    for (const { way, recorder } of specs) {
      if (way.evaluator === undefined) continue;
      const { module, actions, left, instances } = this.#ofInstance(recorder.steps());
      const objections: SpecJudgement['objections'][number][] = [];
      for (const instance of instances) {
        const outcome = await way.evaluator.outcomeOf(instance.lines, signal);
        if (outcome.kind !== 'accepted') objections.push({ ...instance, ...outcome });
      }
      judgements.push({ engine: 'embedded', module, actions, left, objections });
    }
    return judgements;
  }

  #ofInstance(all: SpecSteps): SpecSteps {
    const { instance: only } = this.#options;
    return only === undefined ? all : { ...all, instances: all.instances.filter(({ instance }) => instance === only) };
  }

  readonly #eventOf: EventFinder = (module, instance, step) =>
    [...this.#paths, ...this.#recorded].flatMap(
      ({ recorder }) => (recorder.mapping.module === module && recorder.eventOf(instance, step)) || [],
    )[0];

  get #mappings(): readonly Mapping[] {
    return this.#ways.map(({ mapping }) => mapping);
  }

  #lacksGraph({ way }: Recorded): boolean {
    return way.tracker === undefined || this.graphs.mistakeIn(way.mapping.module)?.isBeyondGraph === true;
  }

  #needsValues(one: Recorded): boolean {
    return one.way.needsValues !== undefined || this.#lacksGraph(one);
  }

  #isFollowed(one: Recorded): boolean {
    return (this.#isAsked || this.#needsValues(one)) && one.recorder.unreadable === undefined;
  }

  #followed(): readonly Recorded[] {
    return this.#recorded.filter((one) => {
      const { mistake, isWitnessed, mapping } = one.recorder;
      const isTooOld = this.#options.needsWitnesses === true && mapping.withValues !== undefined && !isWitnessed;
      return this.#isFollowed(one) && mistake === undefined && !isTooOld;
    });
  }
}

/**
 * The evaluator's words for what was seen replace those of the graph, and TLC's join them. Neither changes the failure's id. Rejections in other specs
 * follow.
 */
function withReasons(
  violations: readonly Violation[],
  rejections: readonly Violation[],
  engine: SpecJudgement['engine'],
): readonly Violation[] {
  const explained = violations.map((violation) => {
    const same = rejections.find(({ invariant, event }) => invariant === violation.invariant && event === violation.event);
    if (same === undefined) return violation;
    const { sentence, seen, seenAfterSentence = seen } = same;
    const worded = { ...violation, ...(sentence && { sentence }) };
    if (engine === 'tlc') return { ...worded, expected: `${violation.expected}. ${seenAfterSentence}` };
    // A mistake of the mapping has no place in the spec, and keeps its remedy.
    if (violation.spec === undefined) return violation;
    return { ...worded, seen, ...(sentence && { seenAfterSentence }), seenInIds: violation.seenInIds ?? violation.seen };
  });
  return [...explained, ...rejections.filter(({ invariant }) => violations.every((one) => one.invariant !== invariant))];
}

function caveatsOf({ way, recorder }: Recorded, isFollowed: boolean): readonly Caveat[] {
  const { mapping, needsValues } = way;
  const { module } = mapping;
  const caveats: Caveat[] = [];
  const add = (subject: string, text: string): number => caveats.push({ id: `spec/${module}/${subject}`, text });
  const { dropped } = followerOf(mapping).spec;
  if (dropped.length > 0)
    add('dropped', `Runs are checked against ${module} without ${dropped.join(', ')}. 'spec check' uses the whole configuration.`);
  if (recorder.hasUnreadLine)
    add('unread', `A line resembles a step of ${module}, and is not judged. Print each step as one whole line of JSON, with its action.`);
  if (isFollowed) return caveats;
  if (needsValues !== undefined && recorder.unreadable !== undefined)
    add(
      'properties',
      `In the spec ${module}, ${needsValues}. That is not checked, because the mapping has a function still; use state instead, or --tlc.`,
    );
  return caveats;
}
