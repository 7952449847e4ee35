/** The function of one record while it runs. A repeat does not run it, so it must leave its actor alone. */
import type { Scope } from '../repeats/input.js';
import { MisuseError } from '../repeats/records.js';
import { unshared } from '../values/unshared.js';

export class RecordScope implements Scope {
  /** It gets the ordinary time and randomness. */
  declare readonly input?: never;
  readonly #name: string;
  #misuse: MisuseError | undefined;
  #state: { readonly copy: unknown; readonly text: string | undefined } | undefined;

  constructor(name: string) {
    this.#name = name;
  }

  /** What the function gets as `ctx.state`. */
  copyOf(state: unknown): unknown {
    this.#state ??= { copy: unshared(state), text: JSON.stringify(state) };
    return this.#state.copy;
  }

  /** The record fails even if its function catches the error. */
  refuse(what: string): never {
    this.#misuse ??= new MisuseError(this.#name, what);
    throw this.#misuse;
  }

  /** Throws if the function has done what it must not. */
  check(): void {
    if (this.#misuse !== undefined) throw this.#misuse;
    if (this.#state !== undefined && JSON.stringify(this.#state.copy) !== this.#state.text) this.refuse('changes the state');
  }
}
