/** Draws the case of a seed for `shrink` and `replay`, which take a seed or a file. */
import type { Case } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { drawAsked } from '../cases/asked-case.js';
import { isModulePath } from '../cases/bundle.js';
import type { Project } from '../cases/project.js';
import { parseSeed } from '../cases/seed.js';
import { CASE_FLAGS, type CaseArguments, drawOptionsOf, drawWordsOf, hangTimeoutMsOf } from './case-flags.js';
import type { Help } from './command.js';
import { once } from './flags.js';

export const SEED_CASE_FLAGS = {
  ...CASE_FLAGS,
  seed: { type: 'string', describe: "The seed as 'run' takes it, in place of the first argument", coerce: once('seed') },
} as const;

export const SEED_FLAG_NAMES = ['seed', 'scenario', 'bug', 'fault', 'profile', 'sim-time', 'strategy'] as const;

interface Given {
  readonly what?: string | undefined;
  readonly seed?: string | undefined;
}

/** The arguments with the file or the seed as `what`. Throws UsageError unless there is exactly one. */
export function withWhat<Arguments extends Given>(
  command: string,
  args: Arguments,
  { needs, examples }: Pick<Help, 'needs' | 'examples'>,
): Arguments & { readonly what: string } {
  const { what, seed } = args;
  if (what !== undefined && seed !== undefined)
    throw new UsageError(`${command} got both '${what}' and --seed ${seed}; leave one of them out`);
  if (seed !== undefined) return { ...args, what: String(parseSeed(seed)) };
  if (what === undefined) throw new UsageError(`${command} needs ${needs}\nFor example: kelpie-dst ${examples[0]?.[0]}`);
  return { ...args, what };
}

export const seedCase = (text: string, args: CaseArguments, project: Project): Case =>
  drawAsked({ seed: parseSeed(text), options: drawOptionsOf(args) }, project);

/** Throws UsageError when flags that describe a seed come with a file. */
export function refuseSeedFlags(path: string, args: CaseArguments): void {
  const [flag] = args.scenario === undefined || isModulePath(args.scenario) ? drawWordsOf(args) : ['--scenario'];
  if (flag !== undefined)
    throw new UsageError(`${flag} cannot be used with the file '${path}', which contains its whole case; leave it out`);
}

/** The project, with `--hang-timeout` for all of its runs. */
export const withHangTimeout = (project: Project, args: CaseArguments): Project => ({
  ...project,
  workers: { ...project.workers, hangTimeoutMs: hangTimeoutMsOf(args) },
});
