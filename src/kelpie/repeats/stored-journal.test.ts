import { expect, test } from 'vitest';
import { transact } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { lab, labActor } from '../fixtures/lab.js';
import { KelpieError } from '../values/errors.js';
import { StoredJournal } from './stored-journal.js';

const actor = labActor('teller');
const CALL = { actor, request: 'key', operation: 'transfer', payload: null, chain: [], hops: 0, mayRepeat: true };
const SENT = { target: 'lab:ann', operation: 'pay', digest: 'a', mayHaveEffect: true };
const DONE = { ...SENT, result: '1' };

/** Runs the work in a node. `duringSave` runs in each transaction that saves a journal. */
async function inNode(work) {
  let runtime;
  const { result } = await lab({
    nodes: 1,
    config: { invocationMicros: SECOND, drainMicros: SECOND },
    services: () => [{ name: 'test', start: (access) => void (runtime = access.runtime) }],
    async script({ until }) {
      const journal = (duringSave = (): unknown => undefined) => {
        const hooks = { fence: async () => void duringSave() };
        return new StoredJournal({ ...runtime, hooks }, { actor }, CALL);
      };
      const load = (into = journal()) => transact(runtime.platform.database, (read) => into.load(read)).then(() => into);
      let ended;
      const end = (value) => (ended = { value });
      runtime.platform.clock.after(0, () => work({ runtime, journal, load }).then(end, end));
      await until(() => ended !== undefined);
      return ended.value;
    },
  });
  return result;
}

async function opened(journal, ...entries) {
  for (const [number, entry] of entries.entries()) journal.set(number, entry);
  await journal.open();
  return journal;
}

test.each([
  ['an unfinished call', [SENT], 0],
  ['a call after the last effect', [DONE, { ...DONE, isRead: true }], 1],
])('a repeat overwrites what a late save of an earlier run has stored for %s', async (_, entries, number) => {
  const stored = await inNode(async ({ journal, load }) => {
    const earlier = await opened(journal(), ...entries);
    const repeat = await load();
    earlier.set(number, { ...SENT, target: 'lab:ben' });
    await earlier.save();
    await repeat.open();
    return (await load()).entries[number].target;
  });
  expect(stored).toBe('lab:ann');
});

test('an entry that changes during its save is saved again', async () => {
  const stored = await inNode(async ({ journal, load }) => {
    const own = journal(() => own.entries[0].inputs ?? own.set(0, { ...SENT, inputs: '[]' }));
    await opened(own, SENT);
    return (await load()).entries[0].inputs;
  });
  expect(stored).toBe('[]');
});

test('a journal in memory keeps the results that it has not saved', async () => {
  const kept = await inNode(async ({ journal, load }) => {
    const own = await opened(journal(), SENT);
    own.set(0, DONE);
    return (await load(own)).entries;
  });
  expect(kept).toEqual([DONE]);
});

test('a journal whose deletion has failed still has keys to delete', async () => {
  const keys = await inNode(async ({ journal }) => {
    let isLost = false;
    const own = journal(() => {
      if (isLost) throw new KelpieError('lease-lost', 'gone');
    });
    await opened(own, SENT);
    isLost = true;
    await own.delete().catch(() => undefined);
    return own.keys.length;
  });
  expect(keys).toBeGreaterThan(0);
});
