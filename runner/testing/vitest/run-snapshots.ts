/** A snapshot that is new, or that `--update` replaces, must be the same in all runs. Vitest would take the value of each and keep the last. */
import { expect } from 'vitest';
import type { Callable } from '../../../src/core/ambient.js';

interface Match {
  readonly pass: boolean;
  readonly key: string;
}

interface SnapshotState {
  match(options: object): Match;
  _addSnapshot(key: string, value: string, options: object): void;
}

export class RunSnapshots {
  /** By their keys. Undefined for one that has matched the stored value. */
  readonly #first = new Map<string, string | undefined>();

  /** Call it before a run. Returns the function that ends the watch. */
  watch(): () => void {
    const state = expect.getState().snapshotState as unknown as SnapshotState;
    const { match, _addSnapshot: add } = Object.getPrototypeOf(state) as Record<keyof SnapshotState, Callable>;
    let written: string | undefined;
    const watching: SnapshotState = {
      _addSnapshot(key, value, options) {
        written = value;
        add.call(state, key, value, options);
      },
      match: (options) => {
        written = undefined;
        return this.#compared(match.call(state, options) as Match, written);
      },
    };
    Object.assign(state, watching);
    return () => Object.keys(watching).forEach((name) => Reflect.deleteProperty(state, name));
  }

  #compared(result: Match, written: string | undefined): Match {
    if (!result.pass) return result;
    if (!this.#first.has(result.key)) this.#first.set(result.key, written);
    const first = this.#first.get(result.key);
    const shown = (value: string | undefined): string => value ?? '(the stored snapshot)';
    return first === written ? result : Object.assign(result, { pass: false, actual: shown(written), expected: shown(first) });
  }
}
