/** The commands with which the report of a run ends. */
import { flagWords, toolCommand } from '../../../reports/shell-command.js';
import type { Case, Run } from '../../../src/core/run.js';
import { caseWordsOf } from '../case-flags.js';
import type { RunArguments } from './flags.js';

/** The command that does this run again: what was asked for, with the seed that was drawn. */
export function commandOf(args: RunArguments, drawn: Case, ofTlc: readonly string[] = []): string {
  const modes = [...(args['check-determinism'] ? ['--check-determinism'] : []), ...(args['fault-effects'] ? ['--fault-effects'] : [])];
  return toolCommand(
    'run',
    ...modes,
    ...flagWords('scenario', args.scenario),
    ...flagWords('seed', String(drawn.seed)),
    ...caseWordsOf(args),
    ...ofTlc,
  );
}

export function shrinkCommandOf(args: RunArguments, { verdict, seed }: Run, ofTlc: readonly string[] = []): { readonly shrink?: string } {
  if (verdict === 'pass' || verdict === 'nondeterminism') return {};
  return { shrink: toolCommand('shrink', String(seed), ...flagWords('scenario', args.scenario), ...caseWordsOf(args), ...ofTlc) };
}
