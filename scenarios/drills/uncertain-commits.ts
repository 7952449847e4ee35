/** The response to a commit is lost, and the commit is applied before, long after, or never. The caller must learn the truth, or that nobody can tell. */
import { type Bytes, DatabaseError, databaseErrorCode } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { LocalCaller } from '../../src/kelpie/calls/local-caller.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { add, cell, type Code, read, RUN } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, outcomeOf, type Rig } from './rig/rig.js';
import { type Commit, lostResponse } from './rig/store.js';
import { ActorKeys } from '../../src/kelpie/storage/keys.js';
import { RESOLUTION_RETRY_MICROS } from '../../src/kelpie/tuning.js';

const ACTOR = cell('a');

/** The next commit of the actor is handled by this function, and later ones as usual. */
function atNextCommit({ store }: Rig, handle: (commit: Commit) => Promise<void>): void {
  store.onCommit = (commit) => {
    if (!commit.keys.some((key) => key.endsWith('/head'))) return commit.send();
    store.onCommit = undefined;
    return handle(commit);
  };
}

/** After each of these, a commit may have been applied. */
const DOUBTS = [databaseErrorCode.commitUnknownResult, databaseErrorCode.transactionTimedOut, databaseErrorCode.usedDuringCommit];

const resolved: Step = async (rig) => {
  // The lease outlasts all outages of this step.
  await rig.start(['n1'], { config: { leaseMicros: 30 * SECOND } });
  let total = 0;
  for (const code of DOUBTS) {
    for (const isApplied of [true, false]) {
      const outageMicros = rig.random.pick([0, SECOND / 2]);
      atNextCommit(rig, async ({ send }) => {
        if (isApplied) await send();
        rig.store.cutOff.add('n1');
        rig.platform.clock.after(outageMicros, () => rig.store.cutOff.clear());
        throw new DatabaseError(code, 'the response was lost');
      });
      const outcome = await rig.attempt('n1', ACTOR, add);
      const succeeds = isApplied || code === databaseErrorCode.commitUnknownResult;
      total += Number(succeeds);
      const expected = [succeeds ? total : 'error store-unavailable', total];
      rig.expect(
        `a commit that ${isApplied ? 'is' : 'is not'} applied, after error ${code}`,
        [outcome, await rig.call(ACTOR, read)],
        expected,
      );
    }
  }
  for (const [code, outcome] of [
    [databaseErrorCode.transactionTooLarge, 'error too-large'],
    [databaseErrorCode.keyTooLarge, 'error store-unavailable'],
  ] as const) {
    const sinceMicros = rig.now;
    atNextCommit(rig, () => Promise.reject(new DatabaseError(code, 'the commit was not sent')));
    rig.expect(
      `a commit after error ${code}, and the doubts about it`,
      [await rig.attempt('n1', ACTOR, add), rig.events('commit.unknown', sinceMicros).length],
      [outcome, 0],
    );
  }
  await rig.restart('n1');
  rig.expect('the total after a restart', await rig.call(ACTOR, read), total);
};

/** The commit arrives after its node has concluded that it is lost. */
const overtaken: Step = async (rig) => {
  await rig.start(['n1']);
  for (const total of [1, 2]) {
    let late: Json = 'not sent';
    atNextCommit(rig, ({ send }) => {
      rig.onEvent = ({ type }) => {
        if (type !== 'commit.resolved') return;
        rig.onEvent = undefined;
        void send().then(
          () => (late = 'applied'),
          () => (late = 'rejected'),
        );
      };
      // Without a second run, nothing else stands in its way.
      return Promise.reject(new DatabaseError(databaseErrorCode.transactionTimedOut, 'the response was lost'));
    });
    const outcome = await rig.attempt('n1', ACTOR, add);
    await rig.sleep(MOMENT_MICROS);
    rig.expect('a call whose commit comes late, and that commit', [outcome, late === 'applied'], ['error store-unavailable', false]);
    await rig.deactivate('n1');
    rig.expect('the next call', await rig.call(ACTOR, add), total);
  }
};

/** While the node waits for the response, other claims take the actor and commit. */
const superseded: Step = breaking({ 'waits-end-under-faults': 'the step holds a commit beyond its timeout' }, async (rig) => {
  const earlierTokens = 2;
  await rig.start(['n1', 'n2'], { capacities: { earlierTokens } });
  await rig.attempt('n1', ACTOR, add);
  const isApplied = rig.random.chance(2, 3);
  const claims = rig.random.between(1, earlierTokens + 1);
  let mayGoOn = false;
  atNextCommit(rig, async ({ send }) => {
    if (isApplied) await send();
    rig.store.cutOff.add('n1');
    const { clock } = rig.access('n1').runtime.platform;
    while (!mayGoOn) await clock.sleep(MOMENT_MICROS);
    throw lostResponse();
  });
  const doubtful = rig.attempt('n1', ACTOR, add);
  await rig.sleep(MOMENT_MICROS);
  rig.entries = ['n2'];
  for (let nth = 0; nth < claims; nth++) {
    await rig.call(ACTOR, add);
    await rig.deactivate('n2');
  }
  rig.store.cutOff.clear();
  mayGoOn = true;
  const total = 2 + claims;
  const expected = claims > earlierTokens ? ['unknown commit-unknown', total - Number(!isApplied)] : [isApplied ? 2 : total, total];
  rig.expect(
    ['a commit before other claims', `it ${isApplied ? 'was' : 'was not'} applied before ${claims}`],
    [await doubtful, await rig.call(ACTOR, read)],
    expected,
  );
});

/** Only the head can tell whether the commit was applied. */
const unreadable: Step = async (rig) => {
  await rig.start(['n1']);
  await rig.attempt('n1', ACTOR, add);
  const { head } = new ActorKeys(ACTOR.key);
  const heads: (Bytes | undefined)[] = [];
  const damage = async (): Promise<void> => {
    const stored = await rig.store.get(head);
    await rig.store.set(head, stored?.slice(1));
    heads.push(stored);
  };
  atNextCommit(rig, async ({ send }) => {
    await send();
    rig.platform.clock.after(0, () => void damage());
    while (heads.length === 0) await rig.access('n1').runtime.platform.clock.sleep(MOMENT_MICROS);
    throw lostResponse();
  });
  const outcome = await rig.attempt('n1', ACTOR, add);
  await rig.store.set(head, heads[0]);
  rig.expect(
    'a commit whose head is damaged, and the total after a repair',
    [outcome, await rig.call(ACTOR, read)],
    ['unknown commit-unknown', 2],
  );
};

/** The store rejects the resolution at once, as a full one does. */
const refused: Step = async (rig) => {
  await rig.start(['n1']);
  await rig.attempt('n1', ACTOR, add);
  let refusals = 0;
  atNextCommit(rig, () => {
    const untilMicros = rig.now + SECOND / 2;
    rig.store.onCommit = ({ keys, send }) => {
      if (rig.now >= untilMicros || !keys.some((key) => key.endsWith('/head'))) return send();
      refusals += 1;
      return Promise.reject(new DatabaseError(databaseErrorCode.ioError, 'the store is full'));
    };
    return Promise.reject(lostResponse());
  });
  rig.expect('a call whose resolution is refused for half a second', await rig.attempt('n1', ACTOR, add), 2);
  rig.expectBetween('the refused attempts', refusals, 0, 1 + SECOND / 2 / RESOLUTION_RETRY_MICROS);
};

const keyed: Step = async (rig) => {
  await rig.start(['n1', 'n2']);
  await rig.attempt('n1', ACTOR, read);
  const slowAdd: Code = (ctx, place) => place.clock.sleep(CONFIG.forwardMicros / 2).then(() => add(ctx, place));
  const send = (node: string, argument: number): Promise<Json> =>
    rig.on(node, () =>
      new LocalCaller(rig.access(node)).invoke(ACTOR, RUN, rig.codes.payload(slowAdd, argument), { key: 'k' }).then(outcomeOf),
    );
  const first = send('n2', 1);
  await rig.sleep(MOMENT_MICROS);
  const meanwhile = [await send('n1', 1), await send('n1', 2)];
  rig.expect('the same key while its request runs, with the same and another argument', meanwhile, [
    'error in-progress',
    'error idempotency-mismatch',
  ]);
  rig.expect('the same afterwards', [await first, await send('n1', 1), await send('n2', 2)], [1, 1, 'error idempotency-mismatch']);
};

export const uncertainCommits = drill({
  id: 'uncertain-commits',
  summary: 'The response to a commit is lost, and the commit is applied at once, late, never, or before other claims',
  steps: { resolved, overtaken, superseded, 'superseded again': superseded, unreadable, refused, keyed },
});
