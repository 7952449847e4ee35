/** The store is full, and its reserve fills up. Reads and deletions must work for longer than writes, and a refused write must leave no trace. */
import { DatabaseError, databaseErrorCode } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import { RESERVE_SHARE } from '../../src/kelpie/storage/reserve.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { cell, type Code } from './rig/cells.js';
import { drill, type Step } from './rig/drill.js';

const LATER = { afterMicros: 3_600 * SECOND };

const fill: Code = async (ctx) => {
  ctx.state = 'full';
  await Promise.all([ctx.kv.set('old', 1), ctx.reminders.set('old', LATER)]);
};
const contents: Code = async (ctx) => [ctx.state ?? null, await ctx.kv.list(''), (await ctx.reminders.list()).map(({ name }) => name)];
const FILLED = ['full', ['old'], ['old']];

/** Each with its kind, and the contents that it leaves. */
const OPERATIONS: readonly (readonly [keyof typeof RESERVE_SHARE, Code, Json])[] = [
  ['writes', (ctx) => void (ctx.state = 'fuller'), ['fuller', ['old'], ['old']]],
  ['writes', (ctx) => void (ctx.state = 'same'), ['same', ['old'], ['old']]],
  ['writes', (ctx) => ctx.kv.set('new', 1), ['full', ['new', 'old'], ['old']]],
  ['writes', (ctx) => ctx.reminders.set('new', LATER), ['full', ['old'], ['new', 'old']]],
  ['mixed', (ctx) => ctx.kv.delete('old').then(() => ctx.kv.set('new', 1)), ['full', ['new'], ['old']]],
  ['mixed', (ctx) => ctx.kv.set('new', 1).then(() => void (ctx.state = '')), ['', ['new', 'old'], ['old']]],
  ['reads', (ctx) => void ctx.state, FILLED],
  ['deletions', (ctx) => void (ctx.state = ''), ['', ['old'], ['old']]],
  ['deletions', (ctx) => (ctx.state = undefined), [0, ['old'], []]],
  ['deletions', (ctx) => ctx.kv.delete('old'), ['full', [], ['old']]],
  ['deletions', (ctx) => ctx.kv.clear().then(() => ctx.kv.set('tombstone', 1)), ['full', ['tombstone'], ['old']]],
  ['deletions', async (ctx) => void (await ctx.reminders.cancel('old')), ['full', ['old'], []]],
];

/** @param usedShare how much of the reserve is taken */
const filledTo =
  (usedShare: number): Step =>
  async (rig) => {
    const plan = { services: () => [new Reminders()] };
    await rig.start(['n1'], plan);
    const cases = OPERATIONS.map(([kind, code, after], nth) => ({
      actor: cell(`a${nth}`),
      code,
      after,
      fits: RESERVE_SHARE[kind] > usedShare,
    }));
    await Promise.all(cases.map(({ actor }) => rig.call(actor, fill)));
    if (rig.random.chance(1, 2)) await rig.deactivate('n1');
    rig.store.onCommit = ({ reserveShare, send }) =>
      reserveShare > usedShare ? send() : Promise.reject(new DatabaseError(databaseErrorCode.ioError, 'the store is full'));
    const outcomeIf = (fits: boolean, result: Json = null): Json => (fits ? result : 'error store-unavailable');
    // With an id, even a read stores its result.
    const outcomes = await Promise.all(cases.map(({ actor, code }) => rig.attempt('n1', actor, code, { requestId: 'r' })));
    rig.expect(
      `the outcomes with ${usedShare} of the reserve taken`,
      outcomes,
      cases.map(({ fits }) => outcomeIf(fits)),
    );
    const canRead = RESERVE_SHARE.reads > usedShare;
    rig.expect('a read that stores an initial state', await rig.attempt('n1', cell('new'), (ctx) => ctx.state), outcomeIf(canRead, 0));
    rig.codes.onActivate = (ctx) => ctx.kv.set('activated', true);
    rig.expect('a read whose activation writes', await rig.attempt('n1', cell('hooked'), () => null), outcomeIf(canRead));
    rig.codes.onActivate = undefined;
    rig.store.onCommit = undefined;

    const readAll = (): Promise<readonly Json[]> => Promise.all(cases.map(({ actor }) => rig.call(actor, contents)));
    rig.expect(
      'the contents afterwards',
      await readAll(),
      cases.map(({ fits, after }) => (fits ? after : FILLED)),
    );
    await Promise.all(cases.map(({ actor, code }) => rig.call(actor, code, { requestId: 'r' })));
    await rig.restart('n1', plan);
    rig.expect(
      'the contents after all requests have been repeated, and a restart',
      await readAll(),
      cases.map(({ after }) => after),
    );
  };

export const fullStore = drill({
  id: 'full-store',
  summary: 'The store fills up and is freed again, and reads and deletions work for longer than writes',
  steps: {
    'just full': filledTo(0.1),
    'third of the reserve': filledTo(0.3),
    'most of the reserve': filledTo(0.6),
    'nearly all': filledTo(0.9),
  },
});
