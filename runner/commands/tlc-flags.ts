/** `--tlc`, which `run`, `replay`, `shrink` and `storm` share. */
import { type CrossCheck, isUndecided, whyUnconfirmed } from '../../reports/cross-check.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { type Case, EXIT, type Run } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { CaseOutcome } from '../runs/run-case.js';
import type { CrossChecker } from '../campaigns/cross-check/cross-checker.js';
import { once } from './flags.js';

export const tlcFlags = (describe: string) =>
  ({
    tlc: { type: 'boolean', default: false, describe },
    'tlc-jar': { type: 'string', describe: "TLC's tla2tools.jar; TLA2TOOLS_JAR or the installed one by default", coerce: once('tlc-jar') },
  }) as const;

export interface TlcArguments {
  readonly tlc: boolean;
  readonly 'tlc-jar': string | undefined;
}

/** Throws UsageError for a jar that nothing would use, and beside a debugger. */
export function wantsTlc({ tlc, 'tlc-jar': jar }: TlcArguments, isDebugging = false): boolean {
  if (tlc && isDebugging) throw new UsageError('--tlc checks a finished run, and a debugger pauses it; leave one of the two out');
  if (!tlc && jar !== undefined) throw new UsageError('--tlc-jar names the TLC for --tlc; add --tlc, or leave it out');
  return tlc;
}

/** Undefined without `--tlc`. Throws UsageError if TLC cannot check these scenarios. */
export async function crossCheckerOf(
  args: TlcArguments,
  catalogue: Catalogue,
  scenarios: readonly string[],
  signal: AbortSignal,
): Promise<CrossChecker | undefined> {
  if (!wantsTlc(args)) return undefined;
  // Threads find the jar through the environment that they inherit.
  if (args['tlc-jar'] !== undefined) process.env['TLA2TOOLS_JAR'] = args['tlc-jar'];
  // It takes long to load.
  const { probeTlc } = await import('../campaigns/cross-check/cross-checker.js');
  return probeTlc(catalogue, scenarios, args['tlc-jar'], signal);
}

/** The case that TLC follows, if there is a checker. */
export const caseFor = (checker: CrossChecker | undefined, run: Case): Case => (checker === undefined ? run : { ...run, tlc: true });

/** Undefined without a checker, and for a run that has not come to its end. */
export const crossCheckOf = (checker: CrossChecker | undefined, { run, completed }: CaseOutcome): CrossCheck | undefined =>
  completed ? checker?.of(run) : undefined;

export function exitCodeOf(run: Run, tlc: CrossCheck | undefined): number {
  if (run.verdict !== 'pass') return isUndecided(run) ? EXIT.undecided : EXIT.bug;
  // Any seed may choose such a scenario.
  if (tlc?.isWithoutSpecs) return EXIT.clean;
  return tlc !== undefined && whyUnconfirmed(tlc.specs) !== undefined ? EXIT.undecided : EXIT.clean;
}
