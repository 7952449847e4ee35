/** A checkpoint file gets its final name before its data is synced. A crash in between leaves a checkpoint with missing data. */
import type { CheckpointParts } from '../../src/kelpie/wal/checkpoint.js';
import { writeFully } from '../../src/core/ports.js';
import { kelpieBug } from './bug.js';

const renameThenSync: CheckpointParts['publish'] = async (disk, directory, path, bytes) => {
  const draft = `${path}.draft`;
  const file = await disk.open(draft, 'write');
  try {
    await file.truncate(0);
    await writeFully(file, 0, bytes);
    await disk.rename(draft, path);
    await disk.syncDirectory(directory);
    await file.sync();
  } finally {
    await file.close();
  }
};

export const checkpointSplit = kelpieBug({
  id: 'checkpoint-split',
  summary: 'A checkpoint file gets its final name before its data is durable',
  spec: { module: 'KelpieCheckpoint', config: 'SplitCheckpoint' },
  violates: 'checkpoint-atomicity',
  scenarios: ['torn-checkpoints', 'checkpoint-restore'],
  parts: ({ checkpoint }) => ({ checkpoint: { ...checkpoint, publish: renameThenSync } }),
});
