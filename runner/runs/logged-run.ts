/** `--hash`: what the command of a logged failure says about its run, so that a repeat can tell whether it is that run. */
import { shellCommand } from '../../reports/shell-command.js';
import { EXIT, type Run } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';

export interface LoggedRun {
  /** The beginning of its trace hash. */
  readonly hash: string;
  /** The version of Node that ran it. */
  readonly node?: string | undefined;
}

export interface LoggedComparison extends LoggedRun {
  readonly isSame: boolean;
  /** The events are those of a logged failure, but the run passes. */
  readonly lacksFailure?: true;
  /** The command that runs the logged Node, if the run differs and this is another. */
  readonly onLoggedNode?: string;
}

/** Another run has the same ones once in four billion times. */
const HASH_DIGITS = 8;
const LOGGED = /^([0-9a-f]{4,16})(?:@(\d+\.\d+\.\d+(?:-[\w.]+)?))?$/;

export const hashFlag = ({ hash, node }: LoggedRun): string =>
  `--hash ${hash.slice(0, HASH_DIGITS)}${node === undefined ? '' : `@${node}`}`;

function parseLoggedRun(given: unknown): LoggedRun {
  const [, hash, node] = LOGGED.exec(String(given)) ?? [];
  if (hash !== undefined) return { hash, node };
  throw new UsageError(
    `--hash takes the first 4 to 16 digits of one trace hash, as in 3166d10c or 3166d10c@24.12.0, not '${String(given)}'`,
  );
}

export const HASH_FLAG = {
  type: 'string',
  describe:
    'The logged trace hash and Node, as in 3166d10c@24.12.0; says whether this is that run, and exits with 3 if the failure is absent',
  coerce: parseLoggedRun,
} as const;

/** A command of this tool for another version of Node, which npx takes from the package `node`. Undefined for the running version. */
export function commandOnNode(node: string | undefined, command: string): string | undefined {
  // A case file may come from anywhere, and npx would also install a URL.
  if (node === undefined || node === process.versions.node || !/^\d+\.\d+\.\d+$/.test(node)) return undefined;
  return `${shellCommand(['npx', '--yes', '--package', `node@${node}`, '--'])} ${command.replace(/^npx /, '')}`;
}

/** @param reproduce the command of the run, without `--hash` */
export function compareWithLogged(
  logged: LoggedRun,
  { traceHash, verdict }: Pick<Run, 'traceHash' | 'verdict'>,
  reproduce: string,
): LoggedComparison {
  const isSame = traceHash.startsWith(logged.hash);
  const onLoggedNode = isSame ? undefined : commandOnNode(logged.node, `${reproduce} ${hashFlag(logged)}`);
  // Only the command of a failure names Node. Digits alone may come from the report of a pass.
  const lacksFailure = isSame && verdict === 'pass' && logged.node !== undefined;
  return { ...logged, isSame, ...(lacksFailure && { lacksFailure }), ...(onLoggedNode !== undefined && { onLoggedNode }) };
}

export function comparisonText({ hash, node, isSame, lacksFailure, onLoggedNode }: LoggedComparison): string {
  if (lacksFailure)
    return (
      `This run has the logged events (trace hash ${hash}), but not the logged failure. ` +
      "A check, or a value that the trace does not record, has changed. Compare the first line above with 'version' in the log.\n"
    );
  if (isSame) return `This is the logged run: its trace hash begins with ${hash}.\n`;
  const differs = `This is not the logged run, whose trace hash begins with ${hash}.`;
  if (onLoggedNode !== undefined)
    return `${differs} That had Node ${node}, and this is ${process.versions.node}. Run it on that Node:\n  ${onLoggedNode}\n`;
  const sameNode = node === process.versions.node ? ' Node is the same.' : '';
  return `${differs}${sameNode} Compare the first line above with 'version' in the log. To check a fix, replay the saved case or run the storm again.\n`;
}

/** A pass does not show that the logged failure is fixed: the run may miss it, or its check may be gone. */
export const exitCodeBeside = (logged: LoggedComparison | undefined, code: number): number =>
  code === EXIT.clean && (logged?.isSame === false || logged?.lacksFailure === true) ? EXIT.undecided : code;
