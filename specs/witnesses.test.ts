/** TLC alone judges what the simulated store and disk were given. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { tlcPlace } from '../runner/fixtures/installed-tlc.js';
import { judgeAll } from '../runner/tla/follow/judge.js';
import { followedOf } from '../runner/tla/follow/judgement.js';
import { StepRecorder } from '../runner/tla/follow/step-recorder.js';
import { storeDamage } from '../src/core/witness.js';
import { toBinary } from '../src/database-client/binary.js';
import { ActorKeys } from '../src/kelpie/storage/keys.js';
import { encodeBatch, textChecksum } from '../src/kelpie/wal/segment-format.js';
import { mapping as actorState } from './actor-state/mapping.js';
import { mapping as singleActivation } from './single-activation/mapping.js';
import { DAMAGED, storeWitness } from './store-witness.js';
import { diskWitness } from './wal/disk-witness.js';
import { mapping as wal } from './wal/mapping.js';

function recorded(mapping, events) {
  const recorder = new StepRecorder(mapping, true);
  for (const [index, event] of events.entries()) recorder.observe({ index, at: index, node: 'n1', incarnation: 1, cause: -1, ...event });
  return recorder;
}

async function reasonsOf(mapping, runs) {
  const steps = runs.map((events) => [recorded(mapping, events).steps()]);
  return (await judgeAll(steps, [mapping], { explains: true })).map(([one]) => followedOf(one).reason);
}

describe.skipIf(tlcPlace === undefined)('TLC', () => {
  test.for([actorState, singleActivation])(
    '$module rejects a record that cannot be decoded, unless its damage is declared',
    async (mapping) => {
      const keys = new ActorKeys('cart:1');
      const commit = { type: 'database', operation: 'commit', outcome: 'committed', version: 1 };
      const written = {
        body: commit,
        details: storeWitness().committed([{ kind: 'set', key: toBinary(keys.head), value: Uint8Array.of(1) }]),
      };
      const declared = (key) => ({ body: storeDamage(toBinary(key)) });
      const runs = [
        [],
        [declared(new ActorKeys('cart:10').head)],
        [declared(keys.head)],
        [declared(keys.lease)],
        [declared(keys.placement)],
      ];
      const rejected = expect.stringContaining('Store(false)');
      const reasons = await reasonsOf(
        mapping,
        runs.map((before) => [...before, written]),
      );
      expect(reasons).toEqual([rejected, rejected, undefined, undefined, undefined]);
      const later = { body: { type: 'invoke.start', actor: 'cart:1', token: 1 } };
      expect(recorded(mapping, [declared(keys.head), written, later]).report().left).toEqual({ [DAMAGED]: 1 });
    },
  );

  test('KelpieActorState leaves an actor with more than 1000 keys, and counts it', () => {
    const commit = {
      body: { type: 'database', operation: 'commit', outcome: 'committed', version: 1 },
      details: storeWitness().committed([]),
    };
    const about = { actor: 'cart:1', token: 1 };
    const leftWith = (count) => {
      const writes = Array.from({ length: count }, (_, nth) => ({ body: { type: 'kv.write', ...about, key: `k${nth}`, value: 1 } }));
      return recorded(actorState, [commit, ...writes, { body: { type: 'invoke.end', ...about } }]).report().left;
    };
    expect([leftWith(1_000), leftWith(1_001)]).toEqual([{}, { 'its actor has more than 1000 keys': 1 }]);
  });

  test('KelpieWAL rejects a record with another payload or result than the node had', async () => {
    const run = ({ payload = 'ask', applied = 'ask', copied = payload, result = 'answer' }) => {
      const witness = diskWitness();
      const entry = (text) => ({ record: 'entry', id: 1, key: 'k', operation: 'put', payload: text, atMicros: 0 });
      const records = [entry(payload), entry(copied), { record: 'status', id: 1, status: 'complete', result, atMicros: 0 }];
      return [
        { type: 'wal.append', payload: textChecksum('ask') },
        { type: 'wal.apply', payload: textChecksum(applied) },
        { type: 'wal.end', status: 'complete', result: textChecksum('answer') },
      ].map((fields, at) => {
        const body = { id: 1, key: 'k', ...fields };
        const file = { path: 'wal/1.wal', revision: {}, read: () => encodeBatch(1, records.slice(0, at + 1)) };
        return { body, details: witness.emitted({ node: 'n1', body }, () => [file]) };
      });
    };
    const reasons = await reasonsOf(wal, [{}, { payload: 'x' }, { applied: 'x' }, { copied: 'x' }, { result: 'x' }].map(run));
    expect(reasons).toEqual([
      undefined,
      ...['Ack', 'Apply', 'AppendEntry', 'MarkDurable'].map((name) => expect.stringContaining(`rejects ${name}(`)),
    ]);
  });
});
