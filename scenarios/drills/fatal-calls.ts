/** The code of a call takes its node down. That may cost two nodes, and after that one for each refusal, which grows. Other calls must go on. */
import type { Micros } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { ActorKeys } from '../../src/kelpie/storage/keys.js';
import { leaseRecord } from '../../src/kelpie/storage/records.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { REMOVAL_MICROS } from '../../src/kelpie/tuning.js';
import { add, cell, type Code, read } from './rig/cells.js';
import { drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type Rig } from './rig/rig.js';

const ACTOR = cell('a');
const REFUSED = 'unknown actor-error';
/** As the manual promises. */
const GROWTH = 4;

class Fatal {
  deaths = 0;
  /** The code kills its node until there were so many. */
  deathsMax = Number.POSITIVE_INFINITY;
  readonly code: Code;

  constructor(rig: Rig, afterMicros: Micros) {
    this.code = async (ctx, place) => {
      if (this.deaths >= this.deathsMax) return add(ctx, place);
      await place.clock.sleep(afterMicros);
      this.deaths += 1;
      rig.platform.clock.after(0, () => void rig.restart(place.node));
      return new Promise(() => {});
    };
  }
}

const suspectsOf = async ({ store }: Rig): Promise<readonly string[]> =>
  leaseRecord.decode(await store.get(new ActorKeys(ACTOR.key).lease), ACTOR.key)?.trials?.map(([request]) => request) ?? [];

const refusalMicros = (rig: Rig): Micros => rig.events('invoke.suspected').at(-1)?.body.refusedMicros ?? 0;

const refused: Step = async (rig) => {
  await rig.start(rig.random.pick([['n1'], ['n1', 'n2']]));
  const fatal = new Fatal(rig, rig.random.int(50_000));
  const send = async (): Promise<readonly Json[]> => [await rig.call(ACTOR, fatal.code, { requestId: 'fatal' }), fatal.deaths];
  rig.expect('the outcome, and the nodes lost', await send(), [REFUSED, 2]);
  rig.expectTime('the first refusal', refusalMicros(rig), CONFIG.leaseMicros - MOMENT_MICROS, CONFIG.leaseMicros);
  const startMicros = rig.now;
  const others = await Promise.all(['b', 'c'].map((requestId) => rig.call(ACTOR, add, { requestId })));
  rig.expect(
    'other calls of the same actor',
    others.toSorted((a, b) => Number(a) - Number(b)),
    [1, 2],
  );
  rig.expectTime('their time', rig.now - startMicros, 0, 2 * MOMENT_MICROS);
  rig.expect('the suspects', await suspectsOf(rig), ['fatal']);
  if (rig.random.chance(1, 2)) await Promise.all(rig.entries.map((node) => rig.deactivate(node)));
  rig.expect('the same request during the refusal', await send(), [REFUSED, 2]);
  await rig.sleep(refusalMicros(rig));
  rig.expect('the same request after it', await send(), [REFUSED, 3]);
  const longerMicros = GROWTH * CONFIG.leaseMicros;
  rig.expectTime('the second refusal', refusalMicros(rig), longerMicros - REMOVAL_MICROS - MOMENT_MICROS, longerMicros);
  fatal.deathsMax = 0;
  await rig.sleep(refusalMicros(rig));
  rig.expect('the same request once its code is repaired', await send(), [3, 3]);
  rig.expect('the suspects after that', await suspectsOf(rig), []);
};

const twoCalls: Step = async (rig) => {
  await rig.start(['n1']);
  const fatal = new Fatal(rig, 0);
  for (const requestId of ['first', 'second'])
    rig.expect(`the ${requestId} fatal call`, await rig.call(ACTOR, fatal.code, { requestId }), REFUSED);
  rig.expectBetween('the nodes lost', fatal.deaths, 0, 4);
  rig.expect('the suspects', await suspectsOf(rig), ['first', 'second']);
  rig.expect('a call of another actor with the same id', await rig.call(cell('b'), add, { requestId: 'second' }), 1);
};

/** Its nodes die long after it has started, so it is not to blame. */
const innocent: Step = async (rig) => {
  await rig.start(['n1']);
  const slow = new Fatal(rig, SECOND / 2);
  slow.deathsMax = 3;
  rig.expect('a call whose nodes fail for other reasons', [await rig.call(ACTOR, slow.code), slow.deaths], [1, 3]);
  rig.expect('the suspects', await suspectsOf(rig), []);
  await rig.sleep(CONFIG.invocationMicros);
  const leaseKey = `kelpie/registry/leases/${ACTOR.key}`;
  let trials = 0;
  // A renewal also writes the lease, but not during a call that begins right after one.
  const sinceMicros = rig.now;
  await rig.until('the lease is renewed', () => rig.events('lease.renew', sinceMicros)[0]);
  rig.store.onCommit = ({ keys, send }) => {
    if (keys.includes(leaseKey)) trials += 1;
    return send();
  };
  rig.expect(
    'a call with an id, and its trials, long after the loss',
    [await rig.call(ACTOR, read, { requestId: 'late' }), trials],
    [1, 0],
  );
};

export const fatalCalls = drill({
  id: 'fatal-calls',
  summary: 'The code of a call takes its node down, and is refused for longer each time, while other calls go on',
  steps: { refused, 'two calls': twoCalls, innocent },
});
