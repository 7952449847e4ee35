/** Whether a host has loaded the modules that its options replace, and whether its two versions differ. */
import type { LoadWatch, ProgramOptions } from '../core/environment.js';
import type { Asked } from '../core/run.js';
import { canonical } from '../core/trace.js';
import type { HostVersion } from './sim.js';

export type Ask = (asked: Asked) => void;

/** One version of a host in one run. */
export class ProgramWatch implements LoadWatch {
  /** Undefined until it has started. */
  sources: Set<string | Uint8Array> | undefined;
  readonly #host: string;
  readonly #names: readonly string[];
  readonly #ask: Ask;

  constructor(host: string, { modules = {} }: ProgramOptions, ask: Ask) {
    this.#host = host;
    this.#names = Object.keys(modules);
    this.#ask = ask;
  }

  starts(): void {
    this.sources ??= new Set();
    for (const name of this.#names) {
      const missing = `The option 'modules' replaces '${name}', which the host '${this.#host}' imported in no run. Check its name, or remove it.`;
      this.#ask({ id: this.#idOf(name), missing });
    }
  }

  loaded(source: string | Uint8Array): void {
    this.sources?.add(source);
  }

  replaced(name: string): void {
    this.#ask({ id: this.#idOf(name) });
  }

  #idOf(name: string): string {
    return `modules/${this.#host}/${name}`;
  }
}

const haveSameCode = (one: ReadonlySet<unknown>, other: ReadonlySet<unknown>): boolean =>
  one.size === other.size && [...one].every((source) => other.has(source));

/** What a program can see of its options. */
const settingsOf = ({ env = {}, args = [], ports = {} }: ProgramOptions): string => canonical({ env, args, ports });

interface Version {
  readonly program: unknown;
  readonly options: ProgramOptions;
  readonly watch: ProgramWatch;
}

/** For the end of a run. Undefined if that has not started both versions. @param given the option `previous` */
export function askedDifference(host: string, previous: Version, current: Version, given: HostVersion): Asked | undefined {
  const before = previous.watch.sources;
  const now = current.watch.sources;
  if (before === undefined || now === undefined) return undefined;
  const id = `previous/${host}`;
  const isSameProgram =
    typeof previous.program === 'string' && typeof current.program === 'string'
      ? haveSameCode(before, now)
      : previous.program === current.program;
  const hasOtherInput =
    given.files !== undefined || given.stdin !== undefined || settingsOf(previous.options) !== settingsOf(current.options);
  if (!isSameProgram || hasOtherInput) return { id };
  const names = Object.keys(given.modules ?? {});
  const why =
    names.length === 0
      ? "Check the option 'previous'."
      : `Check that it imports '${names.join("' or '")}', and that the replacement differs.`;
  const missing = `Both versions of the host '${host}' ran the same code, so no upgrade was tested. ${why}`;
  // Another checkout may well have the same code today.
  return { id, missing, ...(names.length > 0 && given.program === undefined && { isRequired: true }) };
}

export const sharedPackagesText = (host: string, names: readonly string[]): string =>
  `The previous version of the host '${host}' declares another release of '${names.join("', '")}', but loads that of the current version. Install its packages in its own directory.`;
