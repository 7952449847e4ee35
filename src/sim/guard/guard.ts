/**
 * Keeps a simulated program inside its simulation. While code under test runs, the simulation serves ambient time and randomness (`adopt`)
 * or refuses them (`strict`), and refuses real files, network, processes and threads. The host's own code is not affected. `uninstall`
 * restores everything exactly.
 *
 * The guard catches every use through a global, an import (named or default, also of modules loaded earlier) or a `require`d module object.
 * A function that a module took out of its module object before the guard was installed (`const { readFile } = require('fs')`) and native addons
 * pass it by: `escapes.ts` notices their asynchronous work, and `real-disk.ts` changes of files through `fs`. What remains shows when the same seed
 * runs twice: their other synchronous work, a subclass of `Date` created before, what depends on garbage collection, and what a module keeps from one
 * run to the next, such as a pool of random bytes.
 */
import { chanceSections } from './chance.js';
import { channelSections } from './channel.js';
import { clockSections } from './clocks.js';
import { hideForcedColors } from './colors.js';
import { consoleSection } from './console.js';
import { dateSections } from './dates.js';
import { dispatcherSection } from './dispatchers.js';
import { stopWatchingEscapes, watchEscapes } from './escapes.js';
import { type AmbientUse, stopGuarding, globalObject, memberOf, syncImports, startGuarding } from './gate.js';
import { histogramSections } from './histograms.js';
import { localeSections } from './locale.js';
import { outsideSections } from './outside.js';
import { poolSections } from './pool.js';
import { realDiskSection } from './real-disk.js';
import { type Section, Swap } from './swap.js';
import { terminalSections } from './terminal.js';
import { timerSections } from './timers.js';
import type { Ambient, GuardMode } from '../../core/ambient.js';

export { type AmbientUse, AmbientUseError, NOT_PROVIDED } from './gate.js';
export type { Ambient, GuardMode } from '../../core/ambient.js';

/** Everything that the guard replaces. */
export const guardSections: readonly Section[] = [
  ...dateSections,
  ...localeSections,
  ...timerSections,
  ...clockSections,
  ...histogramSections,
  ...terminalSections,
  ...chanceSections,
  ...poolSections,
  ...channelSections,
  ...outsideSections,
  realDiskSection,
  consoleSection,
];

/** Shared by the whole thread, because a storm installs a guard for every run and creating the stand-ins is slow. */
let swap: Swap | undefined;

function prepared(): Swap {
  if (swap === undefined) {
    // Node creates its output streams on first use, with the file functions of that moment. Create them now, with the real ones.
    for (const name of ['stdout', 'stderr']) memberOf(globalObject('process'), name);
    swap = new Swap(guardSections);
  }
  return swap;
}

/** Replaced for each simulation, because packages put them in place when they are loaded. */
const dispatchers = new Swap([dispatcherSection]);

/** Whether the stand-ins stay in place between simulations. */
let kept = false;

/**
 * Puts the stand-ins in place permanently. Functions that packages take from the global object later are served by each simulation, and
 * call the real ones outside of simulations. For processes that only test, because every call costs a little more.
 */
export function keepStandIns(): void {
  if (kept) return;
  prepared().put();
  syncImports();
  kept = true;
}

export const areStandInsKept = (): boolean => kept;

export interface GuardOptions {
  readonly mode: GuardMode;
  /** The simulated process whose code runs now. Undefined while the host's own code runs, which is never guarded. */
  current(): Ambient | undefined;
  /** Called for each refusal before the error is thrown, so the run fails even if the program catches the error. */
  refused(use: AmbientUse): void;
  /** Ends the run without a verdict. */
  readonly abort?: (error: Error) => void;
  /** Whether a watchdog has terminated code of this run. */
  readonly wasTerminated?: (() => boolean) | undefined;
}

/** Guards one simulation. A thread can have only one installed guard. With mode `off` it does nothing. */
export class Guard {
  readonly #options: GuardOptions;
  #installed = false;
  #restoreColors: (() => void) | undefined;

  constructor(options: GuardOptions) {
    this.#options = options;
  }

  /** Throws, and changes nothing, if a guard is installed in this thread already or the host froze an object that must be changed. */
  install(): void {
    const { mode, abort, wasTerminated } = this.#options;
    if (mode === 'off') return;
    const refused = (use: AmbientUse): void => this.#options.refused(use);
    startGuarding({ mode, current: () => this.#options.current(), refused, abort, wasTerminated });
    try {
      if (kept) prepared().renewGetters();
      else prepared().put();
      dispatchers.put();
    } catch (error) {
      stopGuarding();
      throw error;
    }
    this.#installed = true;
    this.#restoreColors = hideForcedColors();
    watchEscapes(refused);
    if (!kept) syncImports();
  }

  /** Call this whenever the host has run: it may have put real functions back. Throws if they cannot be replaced again. */
  check(): void {
    if (this.#installed && prepared().renew()) syncImports();
  }

  /** Restores everything. Does nothing if this guard is not installed, so it can be called in a `finally`. */
  uninstall(): void {
    if (!this.#installed) return;
    this.#installed = false;
    this.#restoreColors?.();
    stopWatchingEscapes();
    stopGuarding();
    dispatchers.putBack();
    if (kept) return;
    try {
      prepared().putBack();
    } finally {
      syncImports();
    }
  }
}
