/** The diff of a failed assertion as Vitest prints it, which knows matchers and shortens long strings in its own way. */
import { stripVTControlCharacters } from 'node:util';
import { assertionIn } from '../../reports/headline.js';
import type { Run } from '../../src/core/run.js';
import { forRunner } from '../../src/node/assertions/failed-assertions.js';
import { globalObject, memberOf } from '../../src/sim/guard/gate.js';

type ProcessError = (error: Error, diffOptions: unknown) => { readonly diff?: string };

/** The details of the run's assertion with that diff. Undefined under another test runner, and if this Vitest does not offer it. */
export async function runnersDetails(run: Run, entry = 'vitest/internal/browser'): Promise<readonly string[] | undefined> {
  const assertion = assertionIn(run);
  const compared = assertion && forRunner(assertion);
  const worker = globalObject('__vitest_worker__');
  if (compared === undefined || worker === undefined) return undefined;
  const processError = memberOf(await import(entry).catch(() => undefined), 'processError') as ProcessError | undefined;
  const options = memberOf(memberOf(worker, 'config'), 'diff');
  const { diff } = processError?.(Object.assign(new Error(), compared.comparison), typeof options === 'object' ? options : undefined) ?? {};
  return diff === undefined ? undefined : [...compared.details, '', ...stripVTControlCharacters(diff).trim().split('\n')];
}
