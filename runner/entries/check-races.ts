/** `checkRaces`: races in a test of any runner. */
import type { RacesReport } from '../../reports/races-report.js';
import { fileOfCaller } from '../../src/node/loader/entry-file.js';
import type { RacesDefinition } from '../../src/races/definition.js';
import type { CheckRacesOptions } from '../testing/check-races.js';

/**
 * Does what `kelpie-dst races` does. Rejects with the findings if there is an error that is not accepted, and with UsageError for a wrong
 * description. Otherwise resolves to the report, which may have warnings.
 * @param races the path of the description, relative to the test, or what `defineRaces` has returned in that file
 * @example
 * test('the shop has no races', () => checkRaces('./shop.races.js'), 120_000);
 */
export async function checkRaces<Setup>(races: string | RacesDefinition<Setup>, options: CheckRacesOptions = {}): Promise<RacesReport> {
  const test = fileOfCaller(checkRaces);
  return (await import('../testing/check-races.js')).runRaces(races, options, test);
}
