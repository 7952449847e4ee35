/** Settings for the sandboxes of a node, for operators and for simulations that draw them. */
import type { Micros } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { changedSettings, type Ranges } from '../settings/settings.js';
import { SECOND } from '../../core/time.js';

export interface SandboxOptions {
  /** Most sandboxes of the node at once. */
  readonly max: number;
  /** Empty sandboxes that are kept ready for actors without files. */
  readonly ready: number;
  /** How long an actor waits for a sandbox when all are in use. */
  readonly acquireMicros: Micros;
  /** Longest time of one step of the host, such as a start or the packing of files. */
  readonly stepMicros: Micros;
  /** Interval of the sweep, which removes sandboxes that nobody uses. */
  readonly sweepMicros: Micros;
  /** Room on the disk of the node for the files of suspended sandboxes. */
  readonly suspendedBytesMax: number;
}

const HOUR: Micros = 3_600 * SECOND;

const DEFAULTS: SandboxOptions = {
  max: 16,
  ready: 0,
  acquireMicros: 30 * SECOND,
  stepMicros: 20 * SECOND,
  sweepMicros: 60 * SECOND,
  suspendedBytesMax: 256_000_000,
};

const RANGES: Ranges<keyof SandboxOptions> = {
  max: [1, 1_000],
  ready: [0, 1_000],
  acquireMicros: [1, 120 * SECOND],
  stepMicros: [1_000, 120 * SECOND],
  sweepMicros: [1_000, HOUR],
  suspendedBytesMax: [0, 1_000_000_000_000],
};

/** The default settings with these changes. Errors: `invalid-argument`, with the field, its value and the legal ones. */
export function sandboxOptions(changes: Readonly<Record<string, number>> = {}): SandboxOptions {
  const options = changedSettings('sandboxPool', DEFAULTS, RANGES, changes);
  if (options.ready > options.max) {
    throw new KelpieError('invalid-argument', `sandboxPool.ready must be at most max = ${options.max}, is ${options.ready}`);
  }
  return options;
}
