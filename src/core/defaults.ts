/**
 * The option `defaults`. A better default would fail programs that pass today, so a program chooses the release whose defaults it wants, as with
 * the editions of Rust. Code reads the options of the table only through `optionOf`.
 */
import { type Ignored, ignoredField } from './ignored-input.js';
import { UsageError } from './usage-error.js';

/** A release whose defaults apply. Without the option `defaults`, it is `0.6`. */
export type Defaults = '0.6' | '0.7' | '0.8';

/** The oldest first. */
export const RELEASES: readonly Defaults[] = ['0.6', '0.7', '0.8'];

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

type Switch = keyof typeof ON_SINCE;

/** Options, a config or a scenario. */
export type Switches = { readonly defaults?: Defaults | undefined } & { readonly [Name in Switch]?: boolean | undefined };

export const SWITCHES = Object.keys(ON_SINCE) as readonly Switch[];

/** Whether the defaults are those of this release or a later one. It decides what has no option of its own. */
export function hasDefaultsOf({ defaults = '0.6' }: Pick<Switches, 'defaults'>, release: Defaults): boolean {
  return RELEASES.indexOf(defaults) >= RELEASES.indexOf(release);
}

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

/** The fields that options hand on to their scenario. @param known the options that their function takes */
export function switchesIn(options: Switches, known: object): { readonly defaults?: Defaults } & { readonly [Name in Switch]?: boolean } {
  const given = SWITCHES.filter((name) => name in known && options[name] !== undefined);
  return { ...defaultsIn(options), ...Object.fromEntries(given.map((name) => [name, options[name]])) };
}
