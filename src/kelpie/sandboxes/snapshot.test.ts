import { describe, expect, test } from 'vitest';
import { type Bytes, transact } from '../../core/ports.js';
import { type SandboxStage, sandboxCluster } from '../fixtures/sandbox-cluster.js';
import { type Json, utf8 } from '../values/json.js';
import { ActorKeys } from '../storage/keys.js';
import { parseStored, seal, unseal } from '../storage/sealed.js';
import { sandboxRef } from './commands.js';
import { SECOND } from '../../core/time.js';

const ONE = sandboxRef('one');
const keys = new ActorKeys(ONE.key);
const PIECE = keys.kvKey('files/0000');

type Change = (stage: SandboxStage) => Promise<void> | void;

/** Changes a stored value and gives it a valid checksum, so that only the checks of snapshots can notice. */
const stored =
  (key: Bytes, change: (value: never) => Json): Change =>
  ({ platform }) =>
    transact(platform.database, async (transaction) => {
      const value = await unseal((await transaction.get(key)) as Bytes, 'it', async () => undefined);
      transaction.set(key, seal(utf8(JSON.stringify(change(parseStored(value, 'it') as never)))).stored);
    });
const header = (fields: Record<string, Json>): Change => stored(keys.state, (before: Record<string, Json>) => ({ ...before, ...fields }));
const piece = (change: (hex: string) => string): Change => stored(PIECE, change);
const hosts =
  (host: { architecture?: string; imageVersion?: string }): Change =>
  ({ judges }) => {
    judges.sandbox = ({ operation }) => (operation === 'host' ? { kind: 'replace', ...host } : undefined);
  };
const withoutPiece: Change = ({ platform }) => transact(platform.database, async (transaction) => transaction.clear(PIECE));

const REFUSED: readonly (readonly [string, Change, code: string, reason: string])[] = [
  ['of another version', stored(keys.state, () => ({ version: 2 })), 'invalid-argument', 'its format has version 2'],
  ['of another architecture', hosts({ architecture: 'arm64' }), 'invalid-argument', 'made on x64, and the sandboxes here run on arm64'],
  ['of another image', header({ image: 'other' }), 'invalid-argument', 'it belongs to image other'],
  ['of another minor version of the image', hosts({ imageVersion: '1.5.2' }), 'invalid-argument', 'version 1.4.2 of image tools'],
  ['that is too large', header({ bytes: 4_000_001 }), 'invalid-argument', 'it has 4000001 bytes, more than 4000000'],
  ['with a changed byte', piece((hex) => hex.replace('61', '62')), 'corrupted', 'do not have the SHA-256'],
  ['that is not hexadecimal', piece((hex) => `xx${hex}`), 'corrupted', 'files/0000 is not hexadecimal'],
  ['that is cut off', piece((hex) => hex.slice(0, 8)), 'corrupted', 'cut off after 4 of 15 bytes'],
  ['without its bytes', withoutPiece, 'corrupted', 'cut off after 0 of 15 bytes'],
  ['without a digest', header({ sha256: null }), 'corrupted', 'its header has no sha256'],
  ['of an unknown kind', header({ kind: 'other' }), 'corrupted', 'unknown kind other'],
];

/** Runs a command, makes the change, orders a teleport to the other node, and runs a second command. */
async function teleportAfter(change: Change) {
  const { result } = await sandboxCluster(
    async (stage) => {
      const { run, client, eventLog } = stage;
      const lastNode = (): string | undefined => eventLog.findLast(({ body }) => body.type === 'sandbox.run')?.node;
      await run('one', { input: 'a' });
      const source = lastNode();
      await change(stage);
      const answer = await client.migrate(ONE, source === 'n1' ? 'n2' : 'n1');
      const files = await run('one', { input: 'b' });
      const states = eventLog.flatMap(({ body }) => (body.type === 'sandbox.change' ? [body.to] : []));
      return { answer, files, moved: lastNode() !== source, startsAndEnds: states.filter((to) => to === 'creating' || to === 'stopped') };
    },
    { nodes: 2 },
  );
  return result;
}

describe.each(REFUSED)('a snapshot %s', (_, change, code, reason) => {
  const message = expect.stringMatching(`snapshot of sandboxes:one.*${reason}`);

  test('is refused by the target of a teleport, and the actor keeps its node and its sandbox', async () => {
    expect(await teleportAfter(change)).toMatchObject({
      answer: { kind: 'error', error: { code, message } },
      files: 'ab',
      moved: false,
      startsAndEnds: ['creating'],
    });
  });

  test('starts no sandbox, and can be deleted', async () => {
    const { result } = await sandboxCluster(
      async (stage) => {
        const { run, client, sleep } = stage;
        await run('one', { input: 'a' });
        await sleep(3 * SECOND);
        await change(stage);
        const refusal = await run('one', {}, SECOND);
        await client.invoke(ONE, 'delete', null);
        return [refusal, await run('one', { input: 'new' })];
      },
      { config: { idleMicros: SECOND } },
    );
    expect(result).toEqual([message, 'new']);
  });
});

const checkpointForArm: Change = async (stage) => {
  await stage.run('one', { portable: true });
  await hosts({ architecture: 'arm64' })(stage);
};

test.each([
  ['a teleport reaches another patch of the image', hosts({ imageVersion: '1.4.9' })],
  ['a checkpoint reaches another architecture', checkpointForArm],
])('%s, after the sandbox of the source has ended', async (_, change) => {
  expect(await teleportAfter(change)).toMatchObject({
    answer: { kind: 'ok' },
    files: 'ab',
    moved: true,
    startsAndEnds: ['creating', 'stopped', 'creating'],
  });
});
