/** Where the results of a storm go: its directory, and the queue that it shares with other machines. */
import { join } from 'node:path';
import { withOptionalPackages } from '../../../src/core/optional-package.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { projectFolder } from '../../../src/node/loader/project-folder.js';
import { projectDigests } from '../../campaigns/queue/code.js';
import type { SharedStorm } from '../../campaigns/shared-storm/shared-storm.js';
import { handIn } from '../../campaigns/shared-storm/sharing.js';
import { batchSize } from '../../campaigns/storm/batches.js';
import { Gathered } from '../../campaigns/storm/gathered.js';
import type { Plan } from '../../campaigns/storm/plan.js';
import { Store, type StoredBatch } from '../../campaigns/storm/store.js';
import { refuseForeignReports } from '../../campaigns/storm/write-reports.js';
import { stormSetting } from '../../pages/storm-file.js';
import { printError } from '../../output/print.js';
import { exploreFirst } from '../../tla/conformance/explore-first.js';
import { StormBudget } from './budget.js';
import { QUEUE_NAME_DEFAULT, type StormArguments } from './flags.js';
import type { Request } from './request.js';
import { refuseForeign } from '../../files/foreign-files.js';

export interface Joined extends Request {
  readonly gathered: Gathered;
  /** With --queue only. */
  readonly shared: SharedStorm | undefined;
}

export async function joinIfShared(request: Request): Promise<Joined> {
  const { args, plan, project, signal } = request;
  const gathered = new Gathered(plan.scenarios);
  if (args.queue === undefined) return { ...request, gathered, shared: undefined };
  // It takes long to load, so other storms do without it.
  const { joinStorm } = await withOptionalPackages('--queue', () => import('../../campaigns/shared-storm/join-storm.js'));
  const shared = await joinStorm(args.queue, args['queue-name'] ?? QUEUE_NAME_DEFAULT, {
    plan,
    project: plan.scenarios.some((id) => project.moduleOf(id) !== undefined) ? projectFolder(process.cwd()) : undefined,
    batch: batchSize(args['fail-fast']),
    gathered,
    signal,
  });
  return { ...request, gathered, shared };
}

export interface Begun extends Joined {
  /** With --out only. */
  readonly store: Store | undefined;
  readonly budget: StormBudget;
  /** Aborts at an interruption, at the end of the budget, and when the queue is lost. */
  readonly ends: AbortSignal;
  /** The runs that a resumed or shared storm already had. */
  readonly runsBefore: number;
  readonly begunMs: number;
}

export async function beginOrResume(joined: Joined): Promise<Begun> {
  const { args, plan, project, gathered, shared, signal } = joined;
  const { tally } = gathered;
  const kept: StoredBatch[] = [];
  const store = await storeOf(args, plan, (batch) => {
    gathered.add(batch.results, batch.visits);
    if (batch.examination !== undefined) tally.failures.addExamination(batch.examination);
    else if (shared !== undefined) kept.push(batch);
  });
  gathered.keepIn(store);
  // Also now, for the report of a storm that is killed.
  if (!args.resume) await store?.keepSetting(await stormSetting(plan.scenarios, project));
  if (store?.caveat !== undefined) printError(`--resume: ${store.caveat.text}`);
  await exploreFirst(signal, project.catalogue);
  if (shared !== undefined) await handIn(kept, gathered, shared);
  const budget = new StormBudget(joined.budgetMs);
  const ends = AbortSignal.any([signal, budget.signal, ...(shared === undefined ? [] : [shared.lost])]);
  return { ...joined, store, budget, ends, runsBefore: tally.runs, begunMs: performance.now() };
}

async function storeOf(args: StormArguments, plan: Plan, onBatch: (batch: StoredBatch) => void): Promise<Store | undefined> {
  if (args.out !== undefined) {
    refuseForeignReports(args.out);
    // Its format has no place for a mark, but a new storm cannot have written one.
    if (args.coverage && !args.resume) refuseForeign(join(args.out, 'lcov.info'));
    const project = plan.modules === undefined ? undefined : projectFolder(process.cwd());
    const digests = project === undefined ? {} : projectDigests(project);
    return args.resume ? Store.resume(args.out, plan, digests, onBatch, project) : Store.begin(args.out, plan, digests, project);
  }
  if (args.resume) throw new UsageError('--resume continues the storm in a directory; name it with --out');
  return undefined;
}
