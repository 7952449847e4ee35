/**
 * The option `defaults`. A better default would fail programs that pass today, so a program chooses the release whose defaults it wants, as with
 * the editions of Rust. The two tables list all that depends on that choice. Code reads them only through `optionOf` and `behaves`.
 * A released set keeps its meaning: a stricter rule is a row of the next one.
 */
import { type Ignored, ignoredField } from './ignored-input.js';
import { UsageError } from './usage-error.js';

/** A release whose defaults apply. Without the option `defaults`, it is `0.6`. */
export type Defaults = '0.6' | '0.7' | '0.8' | '0.10';

/** The oldest first. */
export const RELEASES: readonly Defaults[] = ['0.6', '0.7', '0.8', '0.10'];

/** Each option with the release from which it is on. `docs/reference/defaults.md` has the same rows. */
export const ON_SINCE = {
  strict: '0.7',
  failsOnCrash: '0.7',
  failsOnHandlerAssertion: '0.7',
  retriesAssertions: '0.7',
  hooksInRuns: '0.7',
  timeInCallbacks: '0.7',
  needsPassingRun: '0.7',
  everyNode: '0.7',
  ignoresNames: '0.7',
  failsOnCallMismatch: '0.8',
  expiresResults: '0.8',
} as const satisfies Record<string, Defaults>;

/** What has no option of its own, with the release from which it applies. These names are private. */
const BEHAVIOURS = {
  /** Faults of timers and disks, and pauses, also act on the function of a test. */
  faultsReachTest: '0.8',
  /** The seed chooses the time of day, and whether a pause can begin between two reads of a clock. */
  variesClocks: '0.8',
  /** Some seeds have disks, threads and a network as fast as real ones. */
  hasFastMachines: '0.8',
  /** Callbacks that a test has not awaited get a minute instead of a moment. */
  waitsForLateCallbacks: '0.8',
  /** Any error of such a callback fails the run, not only a failed assertion. */
  failsOnLateError: '0.8',
  /** When a run of a `simTest` has ended, the timers that it has left in shared modules fire. */
  firesLeftTimers: '0.8',
  /** The timeout of a `simTest` applies to each run. */
  appliesTestTimeout: '0.8',
  /** Each `simTest`, and its run before the seeds, gets other random values from one seed. */
  separatesRandomness: '0.8',
  /** A seed of a `simTest` may pass twice with different runs, since modules keep state. */
  allowsKeptState: '0.8',
  /** A test fails if it still waits at the end of its run before the seeds. */
  failsStalledFirstRun: '0.8',
  /** Any failure of a schedule near a kept case fails the test, not only the kept one. */
  failsOnNearbyFailure: '0.8',
  /** A check of `sim.eventually` that asserts and then returns undefined does not hold if it may have looked for a value. */
  distrustsUnclearCheck: '0.8',
  /** Any function as the condition of a check is an error. */
  rejectsFunctionAsCondition: '0.8',
  /** A rollout fails at the first wave that does not come up, not only at its end. */
  failsStalledRollout: '0.8',
  /** `as-good-as-before` gives one kind of operation the same margin as a whole round. */
  hasTightMarginPerKind: '0.8',
  /** A run must satisfy the invariants and action properties of a spec that has a state graph. */
  checksSpecProperties: '0.8',
  /** The `state` of a step may name only variables of the spec. */
  rejectsForeignState: '0.8',
  /** An error of a callback that a test has not awaited fails the run for 4 s instead of a moment. */
  failsOnLaterError: '0.10',
  /** A logged `{}`, `$fn` or `Map` stands for a function with these keys and no others. */
  logsWholeFunctions: '0.10',
  /** `failsOnCallMismatch` also applies to a repeat that succeeds without the calls of its earlier run. */
  failsOnSkippedCalls: '0.10',
} as const satisfies Record<string, Defaults>;

type Switch = keyof typeof ON_SINCE;
type Behaviour = keyof typeof BEHAVIOURS;

/** How a message names the remedy for an older default. */
export const NEWEST_DEFAULTS = `defaults: '${RELEASES.at(-1)}'`;

/** Options, a config or a scenario. */
export type Switches = { readonly defaults?: Defaults | undefined } & { readonly [Name in Switch]?: boolean | undefined };

export const SWITCHES = Object.keys(ON_SINCE) as readonly Switch[];

/** Whether the defaults are those of this release or a later one. Only for `Stage.hasDefaultsOf`: our own code names a row of a table. */
export function hasDefaultsOf({ defaults = '0.6' }: Pick<Switches, 'defaults'>, release: Defaults): boolean {
  return RELEASES.indexOf(defaults) >= RELEASES.indexOf(release);
}

/** Whether the defaults of a case or a scenario have the behaviour. */
export const behaves = (options: Pick<Switches, 'defaults'>, name: Behaviour): boolean => hasDefaultsOf(options, BEHAVIOURS[name]);

/** As `behaves`, for the case that a stage runs. */
export const stageBehaves = (stage: { hasDefaultsOf?(release: Defaults): boolean }, name: Behaviour): boolean =>
  stage.hasDefaultsOf?.(BEHAVIOURS[name]) === true;

/** The option itself, or else true if the defaults turn it on. */
export function optionOf(options: Switches, name: Switch): boolean | undefined {
  return options[name] ?? (hasDefaultsOf(options, ON_SINCE[name]) ? true : undefined);
}

/** The field `defaults` for a case or a scenario, if it names a release. Throws UsageError for a release that this one does not know. */
export function defaultsIn({ defaults }: Switches): { readonly defaults?: Defaults } {
  if (defaults !== undefined && RELEASES.includes(defaults)) return { defaults };
  if (typeof defaults === 'object' || !/^v?0\.\d/.test(String(defaults))) return {};
  throw new UsageError(`'defaults' must be the string '${RELEASES.join("' or '")}', not ${JSON.stringify(defaults)}`);
}

/** Before 0.7.0, a program could keep data of its own under this name. Throws as `defaultsIn` does. */
export function ignoredDefaults(owner: string, options: Switches): readonly Ignored[] {
  if (options.defaults === defaultsIn(options).defaults) return [];
  return [ignoredField(owner, 'defaults', `${owner}: defaults has no effect; it must name a release, such as '${RELEASES.at(-1)}'`)];
}

/** Ignored input as the caveat of a run. A scenario that has turned `strict` off needs no advice about it. */
export function ignoredCaveat(input: Ignored, { strict }: Switches): Ignored {
  if (strict !== undefined) return input;
  return { ...input, text: `${input.text}${/[.?]$/.test(input.text) ? '' : '.'} With ${NEWEST_DEFAULTS}, this is an error.` };
}

/** The fields that options hand on to their scenario. @param known the options that their function takes */
export function switchesIn(options: Switches, known: object): { readonly defaults?: Defaults } & { readonly [Name in Switch]?: boolean } {
  const given = SWITCHES.filter((name) => name in known && options[name] !== undefined);
  return { ...defaultsIn(options), ...Object.fromEntries(given.map((name) => [name, options[name]])) };
}
