/** Snapshots are compared by the first four bits of their digest, which miss one damage in sixteen. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { kelpieBug } from './bug.js';

export const snapshotWeakChecksum = kelpieBug({
  id: 'snapshot-weak-checksum',
  summary: 'Damaged snapshots pass a checksum that is too short',
  violates: 'durable-on-success',
  scenarios: ['damaged-snapshots', 'snapshot-disks'],
  parts: () => ({ isIntact: (bytes, digest) => bytesToHex(sha256(bytes))[0] === digest[0] }),
});
