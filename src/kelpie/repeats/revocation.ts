/**
 * An actor that rejects the repeat of a call proves nothing about its first copy, which may still be under way. Without that proof, the caller
 * could never refund. So it revokes the id: the called actor stores a marker as its outcome, without running any code.
 */
import type { CallResponse, OutgoingCall } from '../calls/call.js';
import type { RequestId } from '../values/ids.js';

export const revokedOutcome = (request: RequestId): string => `kelpie has revoked ${request}`;

/** Otherwise the first copy was quicker, or a node of 0.8.0 has run the call, and this is its result. */
export const isRevoked = ({ result }: CallResponse, { request }: OutgoingCall): boolean => result === revokedOutcome(request);
