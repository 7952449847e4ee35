/**
 * A checkpoint first reserves its sequence number with an empty file and then writes its data. A crash in between leaves the empty file.
 */
import type { CheckpointParts } from '../../src/kelpie/wal/checkpoint.js';
import { kelpieBug } from './bug.js';

const reserveNumberFirst =
  (publish: CheckpointParts['publish']): CheckpointParts['publish'] =>
  async (disk, directory, path, bytes) => {
    await (await disk.open(path, 'write')).close();
    await disk.syncDirectory(directory);
    await publish(disk, directory, path, bytes);
  };

export const checkpointSequenceFirst = kelpieBug({
  id: 'checkpoint-sequence-first',
  summary: 'A checkpoint gets its sequence number before its data is written',
  spec: { module: 'KelpieCheckpoint', config: 'SequenceFirst' },
  violates: 'sequence-gap-free',
  scenarios: ['torn-checkpoints', 'checkpoint-restore'],
  parts: ({ checkpoint }) => ({ checkpoint: { ...checkpoint, publish: reserveNumberFirst(checkpoint.publish) } }),
});
