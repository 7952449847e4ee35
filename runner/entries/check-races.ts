/** `checkRaces`: races in a test of any runner. */
import type { RacesReport } from '../races/report/races-report.js';
import { fileOfCaller } from '../../src/node/loader/entry-file.js';
import type { RacesDefinition } from '../../src/races/definition.js';
import type { CheckRacesOptions } from '../testing/check-races.js';

/**
 * Does what `kelpie-dst races` does. Resolves to the report if its verdict is `pass`; it may have warnings. Otherwise rejects with the
 * findings, or with UsageError for a wrong description.
 * @param races the path of the description, relative to the test, or what `defineRaces` has returned in that file
 * @example
 * test('the shop has no races', () => checkRaces('./shop.races.js'), 120_000);
 */
export async function checkRaces<Setup>(races: string | RacesDefinition<Setup>, options: CheckRacesOptions = {}): Promise<RacesReport> {
  const test = fileOfCaller(checkRaces);
  const { runRaces } = await import('../testing/check-races.js');
  return runRaces(races, options, test);
}
