/** What is known of an event before it is emitted, for recorded runs. It is no part of the event: it names files, or would change the hash. */
import type { Interrupted, Observed } from '../../core/observed.js';
import type { ProgramEvent } from '../../core/ports.js';

export interface Kept {
  /** The line of the user's code. */
  readonly source?: string | undefined;
  readonly interrupted?: Interrupted | undefined;
  /** Of an error that the event reports. */
  readonly stack?: string;
  /** The index of the `send` event of a client, whose source the event of a server gets. */
  readonly sent?: number | undefined;
  /** What a `send` of UDP carries. */
  readonly datagram?: Uint8Array;
  readonly observed?: () => Observed;
  /** The fields of a statement that have binary values, with these decoded. */
  readonly readable?: () => object;
}

const kept = new WeakMap<ProgramEvent, Kept>();

export const keepBeside = (event: ProgramEvent, facts: Kept): void => void kept.set(event, facts);

export const keptBeside = (event: ProgramEvent): Kept => kept.get(event) ?? {};
