/** What is left of a datagram that a fault has damaged. */
import { decodeFrame, encodeFrame } from '../../core/frame.js';
import type { Random } from '../../core/ports.js';
import type { PacketVerdict } from '../../core/seams.js';

export type Damage = Extract<PacketVerdict, { kind: 'corrupt' | 'truncate' }>;

/** Frames the payload, damages the frame, and returns what the receiver would accept, which is normally nothing. */
export function decodeDamaged(payload: Uint8Array, damage: Damage, random: Random): Uint8Array | undefined {
  let frame = encodeFrame(payload);
  if (damage.kind === 'truncate') {
    frame = frame.subarray(0, Math.floor((frame.length * damage.keepNumerator) / damage.keepDenominator));
  } else {
    for (let i = 0; i < damage.bitFlips; i++) {
      const bit = random.int(frame.length * 8);
      frame[bit >> 3] = (frame[bit >> 3] ?? 0) ^ (1 << (bit & 7));
    }
  }
  try {
    return decodeFrame(frame);
  } catch {
    return undefined;
  }
}
