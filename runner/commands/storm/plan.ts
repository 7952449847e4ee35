/** The plan that the flags of `storm` describe. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type Profile, PROFILES, type Seed } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { GUIDED_MAX, type Plan, runAt, runsOf, spreadOf } from '../../campaigns/storm/plan.js';
import { BUILT_IN_URL } from '../../cases/built-in.js';
import { find } from '../../cases/catalogue.js';
import type { Project } from '../../cases/project.js';
import { parseSeed } from '../../cases/seed.js';
import { printError } from '../../output/print.js';
import { oneOf, runsAsked, shardOf, wholeNumber } from '../flags.js';
import { SEEDS_DEFAULT, type StormArguments } from './flags.js';

const SEEDS_MAX = 100_000_000;

/** Undefined for the default. Throws UsageError. */
export const rerunsMaxOf = ({ reruns }: StormArguments): number | undefined =>
  reruns === undefined ? undefined : wholeNumber('reruns', reruns, 0, SEEDS_MAX);

/** Throws UsageError for flags that are wrong or contradict each other. */
export async function planOf(args: StormArguments, { catalogue, scenarios, mix, workers, flagOf }: Project): Promise<Plan> {
  if (args.all && args.scenario !== undefined)
    throw new UsageError('--all has every scenario, and --scenario some; leave one of the two out');
  if (args['from-git'] && args.from !== undefined)
    throw new UsageError('--from and --from-git both name the first seed; leave one of the two out');
  if (args.queue !== undefined && args.shard !== undefined)
    throw new UsageError('--queue deals the seeds out, and --shard names those of one machine; leave one of the two out');
  if (args.queue === undefined && args['queue-name'] !== undefined)
    throw new UsageError('--queue-name names a storm that is shared; name the Redis that shares it by --queue');
  if (args.coverage && (args.resume || args.queue !== undefined))
    throw new UsageError('--coverage counts only the runs of one command; leave out --resume and --queue');
  if (args.coverage && workers.catalogueUrl === BUILT_IN_URL)
    throw new UsageError('--coverage measures the code of your project; name a file with --scenario');
  const guided = args.guided === undefined ? 0 : wholeNumber('guided', args.guided, 0, GUIDED_MAX);
  if (guided > 0 && args.out === undefined)
    throw new UsageError('--guided runs cases that no seed repeats; name a directory for those that fail with --out');
  if (guided > 0 && (args.queue !== undefined || args.shard !== undefined))
    throw new UsageError(
      '--guided learns from all runs so far, and --queue and --shard divide them; give each machine a --from of its own',
    );
  const ids = [...new Set(scenarios.map(({ id }) => id))];
  const spread =
    args.runs === undefined
      ? undefined
      : spreadOf(runsAsked(args.runs, ids.length, { seeds: args.seeds, shard: args.shard }), ids, catalogue);
  const plan: Plan = {
    ...(mix === undefined || spread !== undefined ? { scenarios: ids } : { scenarios: mix.scenarios, mix: mix.weights }),
    profile: args.profile === undefined ? profileOf(scenarios) : oneOf('profile', PROFILES, args.profile),
    bug: args.bug === undefined ? null : find('bug', catalogue.bugs, args.bug).id,
    from: args['from-git'] ? await headCommit() : args.from === undefined ? 0 : parseSeed(args.from),
    seeds: args.seeds === undefined ? SEEDS_DEFAULT : wholeNumber('seeds', args.seeds, 1, SEEDS_MAX),
    ...(spread === undefined ? {} : { seeds: Math.max(...spread), spread }),
    shard: args.shard === undefined ? { index: 1, of: 1 } : shardOf(args.shard),
    ...(guided === 0 ? {} : { guided }),
    ...(workers.catalogueUrl === BUILT_IN_URL
      ? {}
      : { modules: scenarios.map(({ id }) => flagOf(id)), ownFaults: args.profile === undefined }),
  };
  if (plan.shard.of > plan.seeds)
    throw new UsageError(`--shard ${args.shard}: ${plan.seeds} seeds cannot be shared among ${plan.shard.of}; give more --seeds`);
  // Fails now, and not after hours, when the last seed would be too large.
  runAt(plan, runsOf(plan) - 1);
  if (args.all || plan.mix !== undefined) warnOfUnavailable(catalogue);
  return plan;
}

function warnOfUnavailable({ scenarios, whyUnavailable }: Project['catalogue']): void {
  for (const why of scenarios.flatMap(({ id }) => whyUnavailable?.(id) ?? [])) printError(`this storm leaves out a scenario: ${why}`);
}

/** The profile that all scenarios have by default; `swarm` when they differ. */
function profileOf(scenarios: readonly Scenario[]): Profile {
  const [first, ...others] = new Set(scenarios.map(({ faults }) => (typeof faults === 'string' ? faults : 'swarm')));
  return first === undefined || others.length > 0 ? 'swarm' : first;
}

async function headCommit(): Promise<Seed> {
  const { stdout } = await promisify(execFile)('git', ['rev-parse', '--verify', 'HEAD']).catch((error: Error) => {
    throw new UsageError(
      `--from-git: git finds no commit here (${error.message.trim().split('\n').at(-1)}); call it in a clone, or name the first seed by --from`,
    );
  });
  return parseSeed(stdout.trim());
}
