/** The replaceable parts of sandboxes. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import type { SandboxState } from '../events/kelpie-events.js';
import type { Bytes } from '../../core/ports.js';

/** The state of one slot. */
export interface StateCell {
  get(): SandboxState;
  set(state: SandboxState): void;
}

/**
 * Changes the state if it is one of `from`, and returns whether it did. Nothing may come between the look and the change: two users would both
 * believe that the sandbox is theirs.
 */
export type ChangeState = (cell: StateCell, from: readonly SandboxState[], to: SandboxState) => boolean | Promise<boolean>;

export interface SandboxParts {
  readonly changeSandbox: ChangeState;
  /** Whether the bytes of a snapshot have this SHA-256. */
  readonly isIntact: (bytes: Bytes, digest: string) => boolean;
  /** Called when the actor is being stopped, before another node may have it: ends its sandbox here. */
  readonly leaveSandbox: (end: () => Promise<void>) => Promise<void>;
}

export const sandboxParts: SandboxParts = {
  changeSandbox(cell, from, to) {
    if (!from.includes(cell.get())) return false;
    cell.set(to);
    return true;
  },
  isIntact: (bytes, digest) => bytesToHex(sha256(bytes)) === digest,
  leaveSandbox: (end) => end(),
};
