/** Runs a check in a process of its own. Jest runs tests in a sandbox with other globals than Node's modules use, which the guard cannot cover. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isVariant } from '../../src/node/variants.js';
import type { CheckOptions } from './check.js';

export interface CheckOrder {
  /** As `--scenario` takes it. */
  readonly scenario: string;
  readonly options: CheckOptions;
  readonly file: string;
  /** The command that runs the test. */
  readonly words: readonly string[];
}

export interface CheckAnswer {
  readonly error?: { readonly name: string; readonly message: string; readonly stack: string | undefined };
}

export async function checkApart(simulation: Scenario, test: Omit<CheckOrder, 'scenario'>): Promise<void> {
  const { summary, id, definedIn = simulation.declaredIn } = simulation;
  if (definedIn === undefined || definedIn === test.file) {
    throw new UsageError(
      `check '${summary}': Jest needs the simulation in a module of its own; export it there, and import it in the test`,
    );
  }
  if (isVariant(simulation)) {
    throw new UsageError(
      `check '${summary}': Jest can only run an exported simulation, and its module has made another of this name; export each variant with its own name`,
    );
  }
  const unsendable = (['invariants', 'specs'] as const).find((name) => test.options[name] !== undefined);
  if (unsendable !== undefined)
    throw new UsageError(`check '${summary}': under Jest, give ${unsendable} to simulation() instead of check()`);
  const child = fork(new URL('./check-apart-process.js', import.meta.url), { execArgv: ['--enable-source-maps'], env: process.env });
  let answer: CheckAnswer | undefined;
  child.once('message', (message) => (answer = message as CheckAnswer));
  child.send({ ...test, scenario: `${definedIn}#${id}` } satisfies CheckOrder);
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  if (answer === undefined)
    throw new Error(`check '${summary}': its process has ended with ${signal ?? `code ${code}`}, and without a result`);
  if (answer.error !== undefined) throw Object.assign(new Error(answer.error.message), answer.error);
}
