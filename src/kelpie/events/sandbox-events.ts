/** Events of the sandboxes of Kelpie. A node has numbered slots, and each holds one sandbox after the other. */
import type { Sentences } from '../../core/trace.js';

export type SandboxState = 'stopped' | 'creating' | 'running' | 'paused' | 'failed' | 'destroying';

export type SandboxEvent =
  /** `actor` is null for a sandbox that waits for its first user. `sandbox` is its name on the host once it has one. */
  | {
      readonly type: 'sandbox.change';
      readonly slot: number;
      readonly from: SandboxState;
      readonly to: SandboxState;
      readonly actor: string | null;
      readonly sandbox: string | null;
    }
  /** An actor gets a sandbox that nobody has used. */
  | { readonly type: 'sandbox.assign'; readonly slot: number; readonly actor: string; readonly sandbox: string }
  /** An actor needs a slot, and then has one or gives up. `outcome` is `ok` or the code of an error. */
  | { readonly type: 'sandbox.wait'; readonly actor: string }
  | { readonly type: 'sandbox.wait-end'; readonly actor: string; readonly outcome: string }
  /** The host has not finished a step in time. `sandbox` is null for a start. */
  | { readonly type: 'sandbox.timeout'; readonly slot: number; readonly sandbox: string | null }
  /** A command starts. `files` is the digest of the files in the sandbox, `kept` that of the files that its actor has committed; null for none. */
  | {
      readonly type: 'sandbox.run';
      readonly slot: number;
      readonly actor: string;
      readonly sandbox: string;
      readonly program: string;
      readonly files: string | null;
      readonly kept: string | null;
    }
  /** The files of an ended sandbox are on the disk of the node. */
  | { readonly type: 'sandbox.suspend'; readonly actor: string; readonly bytes: number }
  /** The disk has no room for them, so only the database has them. */
  | { readonly type: 'sandbox.discard'; readonly actor: string; readonly bytes: number }
  /** The node has read them back. */
  | { readonly type: 'sandbox.restore'; readonly actor: string }
  /** The node cannot use them, and reads the files from the database. */
  | { readonly type: 'sandbox.refuse'; readonly actor: string; readonly code: string; readonly reason: string }
  /** The node begins to look for sandboxes that nobody uses. */
  | { readonly type: 'sweep.sandboxes' }
  /** The host still had a sandbox that no slot holds. */
  | { readonly type: 'sandbox.sweep'; readonly sandbox: string };

const about = (actor: string | null): string => (actor === null ? '' : ` of ${actor}`);

export const SANDBOX_SENTENCES: Sentences<SandboxEvent> = {
  'sandbox.change': ({ slot, from, to, actor }) => `changes sandbox ${slot}${about(actor)} from ${from} to ${to}`,
  'sandbox.assign': ({ slot, actor }) => `gives sandbox ${slot} to ${actor}`,
  'sandbox.wait': ({ actor }) => `looks for a free sandbox for ${actor}`,
  'sandbox.wait-end': ({ actor, outcome }) => (outcome === 'ok' ? `has room for ${actor}` : `has no sandbox for ${actor}: ${outcome}`),
  'sandbox.timeout': ({ slot }) => `stops waiting for the host of sandbox ${slot}`,
  'sandbox.discard': ({ actor }) => `has no room on its disk for the suspended sandbox of ${actor}`,
  'sweep.sandboxes': () => 'looks for sandboxes that nobody uses',
  'sandbox.run': ({ slot, actor, program }) => `runs ${program} in sandbox ${slot} of ${actor}`,
  'sandbox.suspend': ({ actor }) => `has written the suspended sandbox of ${actor} to its disk`,
  'sandbox.restore': ({ actor }) => `reads the suspended sandbox of ${actor} from its disk`,
  'sandbox.refuse': ({ actor, reason }) => `cannot use the suspended sandbox of ${actor}: ${reason}`,
  'sandbox.sweep': ({ sandbox }) => `removes sandbox ${sandbox}, which nobody uses`,
};
