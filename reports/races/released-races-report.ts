/**
 * The report of `races` as programs see its type. Version 0.4.0 added `excuses`, `tried.kinds` and `tried.warmRuns`, which every report has.
 * Programs for 0.4.0 read them without a check. Programs for 0.3.0 write reports without them, and take a copy of `tried` for numbers. These types
 * allow both. A later field must be optional.
 */
import type { RacesReport as WrittenReport, Tried } from './races-report.js';

type Counts = Omit<Tried, 'kinds' | 'warmRuns'>;

/** The compiler leaves the accessor of a class out of a spread. */
declare abstract class TriedKinds {
  /** The trials of each kind that `skip` can leave out. 0 if it did not apply, and absent if it was skipped or not reached. */
  get kinds(): Tried['kinds'];
}

interface TriedWithKinds extends Counts, Pick<Tried, 'warmRuns'>, TriedKinds {}

/** Unlike an optional field, an index signature may be left out without adding `undefined` to what is read. */
interface TriedWithoutKinds extends Counts {
  readonly [kinds: `kinds${string}`]: never;
  readonly [warmRuns: `warmRuns${string}`]: number;
}

/**
 * The result of a search, as `kelpie-dst races --json` prints it.
 *
 * - `file`, `seed`, `wallMs`, and `acceptedFile`, where findings can be accepted.
 * - `verdict`: `pass`, `violation`, or `unknown` if there is no error so far, but the search was stopped or no request has anything to race for.
 * - `findings`, each a `RaceFinding`, and `caveats`.
 * - `tried`: the numbers of `requests`, `pairs`, `interleavings`, `onTwoInstances`, `limits`, `crashPoints`, `lostResponses`, `triples`, `runs` and
 *   `warmRuns`, and in `kinds` those of the trials of each kind. `notTried` lists what was left out.
 * - `notCompared`: parts of the state that are ignored, or differ even between equal serial runs.
 * - `excuses`: differences that did not count, each with `what`, `why`, and the number of `trials` unless it is skipped in all.
 * - `notes`, and in `unmatched` those that name an `ignore` pattern or an accepted id that matched nothing.
 */
export interface RacesReport extends Omit<WrittenReport, 'tried' | 'excuses'> {
  readonly tried: TriedWithKinds | TriedWithoutKinds;
  readonly [excuses: `excuses${string}`]: WrittenReport['excuses'];
}

/** A `RacesReport` that a search has written, and that therefore has every field. */
export interface WholeRacesReport extends RacesReport {
  readonly tried: TriedWithKinds;
  readonly excuses: WrittenReport['excuses'];
}
