/** The first run of the seed: in a worker that also generates its case, or under a debugger. */
import type { Case } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { type AskedCase, drawAsked } from '../../cases/asked-case.js';
import { loadProject, type Project } from '../../cases/project.js';
import { refusedRunText } from '../../runs/refused-run.js';
import { type CaseOutcome, drawAndRun, type Kept, runCase } from '../../runs/run-case.js';
import type { CrossChecker } from '../../campaigns/cross-check/cross-checker.js';
import { type Debugging, printLogs, printOutput } from '../debug-flags.js';
import { caseFor, crossCheckerOf } from '../tlc-flags.js';
import type { Request } from './request.js';

/** Loads the project when it is first needed: a run that passes needs it only in its own thread. */
class LazyProject {
  readonly #asked: AskedCase;
  readonly #signal: AbortSignal;
  readonly #mayBlock: boolean;
  #loading: Promise<Project> | undefined;

  /** @param mayBlock false if a worker has loaded the project already */
  constructor(asked: AskedCase, signal: AbortSignal, { mayBlock = true } = {}) {
    this.#asked = asked;
    this.#signal = signal;
    this.#mayBlock = mayBlock;
  }

  get(): Promise<Project> {
    this.#loading ??= this.#load();
    return this.#loading;
  }

  async #load(): Promise<Project> {
    const loaded = await loadProject(this.#asked.project, { mayBlock: this.#mayBlock });
    await (await import('../../tla/conformance/explore-first.js')).exploreFirst(this.#signal, loaded.catalogue);
    return loaded;
  }
}

export interface FirstRun {
  readonly outcome: CaseOutcome;
  readonly project: LazyProject;
  /** With --tlc only. */
  readonly checker?: CrossChecker | undefined;
  /** Only if a scenario of Kelpie has failed. */
  readonly kept?: Kept | undefined;
}

/** Throws UsageError for a program that cannot be simulated. */
export async function runOnce(request: Request): Promise<FirstRun> {
  const { debugging } = request;
  const first = await (debugging === undefined ? runInWorker(request) : runUnderDebugger(request, debugging));
  const { run, refusal } = first.outcome;
  // That of a failure follows its report.
  if (run.verdict === 'pass' || refusal !== undefined) printHostOutput(first, request);
  if (refusal !== undefined) throw new UsageError(refusedRunText(run, refusal));
  return first;
}

export const printHostOutput = ({ outcome }: FirstRun, { args }: Request): void =>
  args.logs ? printLogs(outcome, args.json) : printOutput(outcome);

const printOpening = (drawn: Case, { reporter, print }: Request): void => print(reporter.opening?.(drawn) ?? '');

async function runUnderDebugger(request: Request, debugging: Debugging): Promise<FirstRun> {
  const project = new LazyProject(request.asked, request.bounds.signal);
  const loaded = await project.get();
  const drawn = drawAsked(request.asked, loaded);
  printOpening(drawn, request);
  const { debugRun } = await import('../debug-run.js');
  return { outcome: await debugRun(drawn, loaded.catalogue, debugging), project };
}

async function runInWorker(request: Request): Promise<FirstRun> {
  const { args, asked, bounds, usesTlc, traceFile } = request;
  const record = usesTlc || args.logs || traceFile !== undefined || args.html !== undefined;
  const running = { ...bounds, keepsOutput: true, overview: true, record, onStart: request.early.onStart };
  let kept: Kept | undefined;
  const keep = (given: Kept): void => {
    kept = given;
    request.threads.push(given.thread);
  };
  // Whether TLC can check the scenario must be known before the run.
  const outcome = usesTlc ? undefined : await drawAndRun(asked, { ...running, keep }, (drawn) => printOpening(drawn, request));
  if (outcome !== undefined) return { outcome, project: new LazyProject(asked, bounds.signal, { mayBlock: false }), kept };
  // If the worker could not generate the case, trying here shows the user why.
  // Before the graphs of specs are read or explored, so that a wrong name is refused at once.
  const loaded = await loadProject(asked.project);
  const drawn = drawAsked(asked, loaded);
  const checker = await crossCheckerOf(args, loaded.catalogue, [drawn.scenario], bounds.signal);
  printOpening(drawn, request);
  const project = new LazyProject(asked, bounds.signal);
  return { outcome: await runCase(caseFor(checker, drawn), { ...(await project.get()).workers, ...running }), project, checker };
}
