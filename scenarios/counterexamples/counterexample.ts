/**
 * Contract of this folder: the model checker's counterexample for a bug is played with the runtime, step by step. Each module that this
 * works for has a `Player`, which knows how to make each of its actions happen.
 */
import type { Platform } from '../../src/core/ports.js';
import type { Director } from './director.js';
import type { CounterexampleStep } from '../../src/core/counterexample.js';

/** Plays the counterexamples of one module. */
export interface Player {
  readonly module: string;
  /** Servers that a run has. */
  readonly nodes: number;
  /** Actions that it can make happen. */
  readonly actions: readonly string[];
  /** The program of one server, with these parts of the runtime. */
  serve(platform: Platform): Promise<void>;
  /** Begins a run: the programs of its clients beside the director, and what plays the steps. */
  begin(): { readonly clients: readonly ((platform: Platform) => Promise<void>)[]; play(director: Director): Playback };
}

/** One run of the runtime along one counterexample. */
export interface Playback {
  /**
   * Makes the action happen next; `ahead` has the steps after it. Resolves, once events show that it happened, to a sentence that says what
   * was done. Rejects with `Departure` when the runtime does something else.
   */
  take(step: CounterexampleStep, ahead: readonly CounterexampleStep[]): Promise<string>;
  /** Lifts every restriction and sends operations, so that the effects of the steps show. */
  showEffects(): Promise<void>;
  /** Called once, also after an error. */
  end(): void;
}
