/** The layer of messages alone: what it remembers of requests that may come again, and how long it waits for a response. */
import { type Micros, PortError } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { CLOSED, type Patience, type Reply, type Rpc } from '../../src/kelpie/calls/rpc.js';
import type { Capacities } from '../../src/kelpie/settings/capacities.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { WORKING_MICROS } from '../../src/kelpie/tuning.js';
import { drill, type Step } from './rig/drill.js';
import { RawPeer } from './rig/raw-peer.js';
import { MOMENT_MICROS, type Rig } from './rig/rig.js';

const SENDERS = ['p2', 'p3', 'p4'];
const PROCESSES = 3;
const DELIVERIES = 60;
/** The first numbers of each sender are taken by its greeting. */
const FIRST_NUMBER = 10;
const TRAVEL_MICROS: Micros = 10_000;
/** No request uses these incarnations again. */
const GREETING = 100;

/** Delivers requests of several processes late and repeatedly. With `isExact`, the receiver has room to remember them all. */
async function deliver(rig: Rig, capacities: Partial<Capacities>, isExact: boolean): Promise<void> {
  let handled: 'fresh' | 'doubtful' | 'dropped' = 'dropped';
  const handle = (rpc: Rpc): void => rpc.handle('note', (_, { fresh }) => void (handled = fresh ? 'fresh' : 'doubtful'));
  await rig.startPeer('p1', handle, capacities);
  const senders = await Promise.all(SENDERS.map((name, nth) => RawPeer.start(rig, name, 'p1', GREETING + nth)));
  const delivered = new Map<number, Set<number>>();
  for (let nth = 0; nth < DELIVERIES; nth++) {
    const sender = rig.random.pick(senders);
    const i = 1 + PROCESSES * senders.indexOf(sender) + rig.random.int(PROCESSES);
    const numbers = delivered.get(i) ?? new Set();
    const highest = Math.max(FIRST_NUMBER, ...numbers);
    const n = rig.random.between(highest - 4, highest + 3);
    handled = 'dropped';
    await sender.send([sender.envelope('note', null, { i, n })], TRAVEL_MICROS);
    // Only a receiver that has forgotten whole processes may doubt a number higher than all before.
    const isCertain = isExact || (n > highest && capacities.forgottenSenders === undefined);
    if (numbers.has(n)) rig.expect('a repeated request', handled, 'dropped', isExact ? 'dropped' : 'doubtful');
    else rig.expect('a new request', handled, 'fresh', isCertain ? 'fresh' : 'doubtful');
    delivered.set(i, numbers.add(n));
  }
}

const SMALL = { receivedRequests: 2, incarnationsOfPeer: 2, peers: 2 };
const PATIENCE_MICROS: Micros = SECOND;
const TIMEOUT_MICROS: Micros = 4 * SECOND;

const waiting: Step = async (rig) => {
  const serve = (name: string): Promise<Rpc> =>
    rig.startPeer(name, (rpc, { clock }) => rpc.handle('sleep', (micros) => clock.sleep(Number(micros)).then(() => 'awake')));
  const [caller, callee] = await Promise.all([serve('p1'), serve('p2'), serve('p3')]);
  /** Resolves to the kind of the reply, its time in tenths of a second, and whether the patience was over before. */
  const request = (to: string, micros: Micros, more: Pick<Patience, 'contactMicros'> = {}): Promise<Json> =>
    rig.on('p1', async () => {
      const startMicros = rig.now;
      let wasSilent = false;
      const patience = { micros: PATIENCE_MICROS, over: () => void (wasSilent = true), ...more };
      const reply: Reply = await caller.request(to, 'sleep', micros, TIMEOUT_MICROS, patience);
      const kind = reply.kind === 'timeout' && reply.isUnmet === true ? 'unmet' : reply.kind;
      return [kind, Math.floor((10 * (rig.now - startMicros)) / SECOND), wasSilent];
    });
  const notices = (): number => rig.wires.sent.filter(({ kind }) => kind === 'working').length;
  const later = (name: string, work: () => unknown): Promise<unknown> => rig.sleep(SECOND / 2).then(() => rig.on(name, work));

  rig.expect('a quick request', [await request('p2', 100_000), notices()], [['reply', 1, false], 0]);
  rig.expect('a slow request', await request('p2', 3 * SECOND), ['reply', 30, false]);
  rig.expectBetween('the notices of its work', notices(), 0, (3 * SECOND) / WORKING_MICROS);
  rig.expect('a request that takes too long', await request('p2', 4.5 * SECOND), ['timeout', 40, false]);
  rig.wires.drops = ({ to }) => to === 'p1';
  rig.expect('a request to a silent peer', await request('p2', 0), ['timeout', 40, true]);
  rig.expect('a first request to a silent peer', await request('p3', 0, { contactMicros: SECOND / 2 }), ['unmet', 5, false]);
  const report = later('p1', () => rig.wires.reportUnreachable.get('p1')?.('p2'));
  const unreachable = await Promise.all([
    request('p2', 0, { contactMicros: 1 }),
    request('p2', 0),
    request('p3', 0, { contactMicros: 2 * SECOND }),
  ]);
  rig.expect('requests while one peer cannot be reached', unreachable, [
    ['timeout', 5, false],
    ['timeout', 40, true],
    ['unmet', 20, true],
  ]);
  await report;
  rig.wires.drops = () => {
    throw new PortError('too-large', 'the message is too large');
  };
  rig.expect(
    'messages that cannot be sent',
    [await request('p2', 0), await rig.on('p1', () => caller.notify('p2', 'sleep', 0))],
    [['unsendable', 0, false], false],
  );
  rig.wires.drops = undefined;

  const closing = later('p2', () => [callee.notifyAll(CLOSED, 1), callee.close()]);
  rig.expect('requests while one peer stops', await Promise.all([request('p2', SECOND), request('p3', SECOND)]), [
    ['timeout', 5, false],
    ['reply', 10, false],
  ]);
  await closing;
  rig.expect('a request while its sender stops', (await Promise.all([request('p3', SECOND), later('p1', () => caller.close())]))[0], [
    'timeout',
    5,
    false,
  ]);
  await rig.sleep(SECOND);
  const sent = rig.wires.sent.length;
  rig.expect(
    'messages after a stop',
    [await request('p3', 0), await rig.on('p1', () => caller.notify('p3', 'sleep', 0))],
    [['timeout', 0, false], false],
  );
  await rig.sleep(MOMENT_MICROS);
  rig.expect('the messages that are still sent', rig.wires.sent.length - sent, 0);
};

export const repeatedMessages = drill({
  id: 'repeated-messages',
  summary: 'Requests come late and repeatedly to a process that can remember few of them, and peers are slow, silent or gone',
  steps: {
    remembered: (rig) => deliver(rig, {}, true),
    'partly forgotten': (rig) => deliver(rig, SMALL, false),
    forgotten: (rig) => deliver(rig, { ...SMALL, forgottenSenders: 2 }, false),
    waiting,
  },
});
