/** What the calls of an actor leave in the database. */
import { expect, test } from 'vitest';
import { databaseErrorCode, transact, type Transaction } from '../../core/ports.js';
import { lab } from '../fixtures/lab.js';
import { utf8 } from '../values/json.js';
import { span } from './keys.js';
import { CHUNK_BYTES } from '../settings/limits.js';
import { readRange } from './store.js';
import * as sealed from './sealed.js';
import { replace } from '../fixtures/replace.js';

const LONG = 'x'.repeat(2 * CHUNK_BYTES);
const longState = (ctx) => void ctx.state.list.push(LONG);
const deleteState = (ctx) => {
  ctx.state = undefined;
};
const longValue = (ctx) => ctx.kv.set('key', LONG);

test.each([
  ['a state is deleted', longState, deleteState],
  ['a state gets short', longState, (ctx) => void ctx.state.list.pop()],
  ['a key is deleted', longValue, (ctx) => ctx.kv.delete('key')],
  ['all keys are cleared', longValue, (ctx) => ctx.kv.clear()],
])('no chunk stays when %s', async (_, grow, shrink) => {
  const { result } = await lab({
    nodes: 1,
    operations: { grow, shrink },
    async script({ call, platform }) {
      const { begin, end } = span(utf8('kelpie/actor/'));
      const chunksAfter = async (operation) => {
        await call('a', operation);
        const items = await transact(platform.database, (transaction) => readRange(transaction, begin, end, 100));
        return items.filter(({ value }) => value.length === CHUNK_BYTES).length;
      };
      return [await chunksAfter('grow'), await chunksAfter('add'), await chunksAfter('shrink')];
    },
  });
  expect(result).toEqual([2, 2, 0]);
});

test.each(['read', 'readAndThrow'])(
  'the call %s leaves no open transaction, which would hold a snapshot of the store',
  async (operation) => {
    let used: Transaction;
    replace(
      sealed,
      'readSealed',
      (readSealed) =>
        (transaction, ...rest) =>
          readSealed((used = transaction), ...rest),
    );
    const { result } = await lab({
      nodes: 1,
      operations: { readAndThrow: (ctx, key) => ctx.kv.get(key).then(() => Promise.reject(new Error('no'))) },
      async script({ call }) {
        await call('a', operation, 'key');
        return used.get(utf8('other')).catch(({ code }) => code);
      },
    });
    expect(result).toBe(databaseErrorCode.transactionCancelled);
  },
);
