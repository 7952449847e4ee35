/** What the flags of `storm` ask for, checked before anything runs. */
import { expectRuns } from '../../../src/node/wasm-flags.js';
import { type Acceptance, readAcceptance } from '../../campaigns/storm/causes/acceptance.js';
import type { Plan } from '../../campaigns/storm/plan.js';
import { Store } from '../../campaigns/storm/store.js';
import { DEFAULT_SCENARIO } from '../../cases/built-in.js';
import { namedBy, openProject, type Project } from '../../cases/project.js';
import type { CrossChecker } from '../../campaigns/cross-check/cross-checker.js';
import { openWithNotice, printBuiltInNotice } from '../built-in-notice.js';
import { parseDuration } from '../duration.js';
import { workersOf } from '../flags.js';
import { crossCheckerOf } from '../tlc-flags.js';
import type { StormArguments } from './flags.js';
import { planOf, rerunsMaxOf } from './plan.js';

export interface Request {
  readonly args: StormArguments;
  readonly signal: AbortSignal;
  readonly project: Project;
  readonly plan: Plan;
  /** With --tlc only. */
  readonly checker: CrossChecker | undefined;
  readonly acceptance: Acceptance;
  readonly rerunsMax: number | undefined;
  readonly workers: number;
  readonly budgetMs: number | undefined;
}

export async function requestOf(args: StormArguments, signal: AbortSignal): Promise<Request> {
  // Before the project is loaded, which may start PostgreSQL. `planOf` checks the numbers.
  expectRuns(Number(args.runs ?? args.seeds ?? Number.POSITIVE_INFINITY));
  const project = (await resumedBuiltIns(args)) ?? (await openWithNotice(args.all ? 'all' : await namedBy(args), args.json));
  const plan = await planOf(args, project);
  const checker = await crossCheckerOf(args, project.catalogue, plan.scenarios, signal);
  const acceptance = await readAcceptance(plan.scenarios, project);
  const rerunsMax = rerunsMaxOf(args);
  const workers = workersOf(args.workers);
  const budgetMs = args.budget === undefined ? undefined : parseDuration('--budget', args.budget) / 1_000;
  return { args, signal, project, plan, checker, acceptance, rerunsMax, workers, budgetMs };
}

/** The command that began a storm continues it, even if this version would give that command other scenarios or weights. */
async function resumedBuiltIns({ resume, out, scenario, all, json }: StormArguments): Promise<Project | undefined> {
  if (!resume || out === undefined || scenario !== undefined) return undefined;
  // `Store.resume` explains a missing or damaged storm.
  const stored = await Store.headerIn(out).catch(() => undefined);
  if (stored === undefined || stored.plan.modules !== undefined) return undefined;
  const { scenarios, mix } = stored.plan;
  const hasAll = mix === undefined && scenarios.length > 1;
  if (!scenarios.includes(DEFAULT_SCENARIO) || all !== hasAll) return undefined;
  printBuiltInNotice(`The storm in '${out}' runs built-in scenarios, not your code.`, json);
  return mix === undefined ? openProject(scenarios) : { ...(await openProject('built-in')), mix: { scenarios, weights: mix } };
}
