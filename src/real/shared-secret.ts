/**
 * The shared secret of the node port. It is never sent: each hello has a fresh nonce, and each side proves that it has the secret with an
 * HMAC of both hellos and its role. So a proof is valid only for one connection and one direction.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';

export type Role = 'initiator' | 'acceptor';

export const SECRET_FORM = '16 to 1000 printable characters without spaces';

export const isSecret = (value: unknown): value is string => typeof value === 'string' && /^[\x21-\x7e]{16,1000}$/.test(value);

/** What the side with this role sends. `own` is its hello, and `other` is the one that it received. */
export const proofOf = (secret: string, role: Role, own: Uint8Array, other: Uint8Array): Buffer =>
  createHmac('sha256', secret).update(`kelpie ${role} ${own.length} `).update(own).update(other).digest();

export const isProof = (given: Uint8Array, expected: Uint8Array): boolean =>
  given.length === expected.length && timingSafeEqual(given, expected);
