/** The commands with which the report of a run ends. */
import { flagWords, toolCommand } from '../../../reports/shell-command.js';
import type { Case, Run } from '../../../src/core/run.js';
import type { RunArguments } from './flags.js';

/** The command that does this run again: what was asked for, with the seed that was drawn. */
export function commandOf(args: RunArguments, drawn: Case, ofTlc: readonly string[] = []): string {
  const flags: readonly (readonly [string, string | undefined])[] = [
    ['scenario', args.scenario],
    ['seed', String(drawn.seed)],
    ['profile', args.profile],
    ...(args.fault ?? []).map((id) => ['fault', id] as const),
    ['strategy', args.strategy],
    ['sim-time', args['sim-time']],
    ['bug', args.bug],
    ['past', args.past?.join()],
    ['hang-timeout', args['hang-timeout']],
  ];
  const modes = [...(args['check-determinism'] ? ['--check-determinism'] : []), ...(args['fault-effects'] ? ['--fault-effects'] : [])];
  return toolCommand('run', ...modes, ...flags.flatMap(([name, value]) => flagWords(name, value)), ...ofTlc);
}

/** Only what `shrink` can draw by itself; what differs elsewhere is not in the case. */
export function shrinkCommandOf(args: RunArguments, { verdict, seed }: Run, ofTlc: readonly string[] = []): { readonly shrink?: string } {
  const drawnOtherwise = [args.profile, args.fault, args.strategy, args['sim-time']].some((flag) => flag !== undefined);
  if (drawnOtherwise || verdict === 'pass' || verdict === 'nondeterminism') return {};
  const flags = [...flagWords('scenario', args.scenario), ...flagWords('bug', args.bug), ...flagWords('past', args.past?.join())];
  return { shrink: toolCommand('shrink', String(seed), ...flags, ...ofTlc) };
}
