import dgram from 'node:dgram';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import type { Sim } from '../../simulation-api/sim.js';
import { testBothWays } from '../fixtures/both-ways.js';
import { codeOf, resultOf } from '../fixtures/result-of.js';

const HOST = '127.0.0.1';
const GROUP = '239.1.2.3';
const LOOPBACK_BROADCAST = '127.255.255.255';

async function bound(options: Partial<dgram.SocketOptions> = {}, port = 0, address = HOST): Promise<dgram.Socket> {
  const socket = dgram.createSocket({ type: 'udp4', ...options });
  await once(socket.bind(port, address), 'listening');
  return socket;
}

async function withPair<T>(use: (a: dgram.Socket, b: dgram.Socket, portOfB: number) => Promise<T>): Promise<T> {
  const a = await bound();
  const b = await bound();
  return use(a, b, b.address().port).finally(() => [a.close(), b.close()]);
}

function received(socket: dgram.Socket, count: number): Promise<string[]> {
  const texts: string[] = [];
  return new Promise((resolve) => socket.on('message', (data) => texts.push(String(data)) === count && resolve(texts)));
}

const thrown = (action: () => unknown): Promise<unknown> => codeOf(Promise.resolve().then(action));

/** Two sockets that share a port at this address, and a sender that cannot leave the loopback interface. */
async function withAudience<T>(
  address: string,
  use: (send: (text: string) => Promise<unknown>, sender: dgram.Socket, audience: readonly [dgram.Socket, dgram.Socket]) => Promise<T>,
): Promise<T> {
  const sender = await bound();
  const first = await bound({ reuseAddr: true }, 0, address);
  const { port } = first.address();
  const second = await bound({ reuseAddr: true }, port, address);
  const send = (text: string): Promise<unknown> =>
    new Promise((resolve) => sender.send(text, port, address, (error) => resolve(Reflect.get(error ?? {}, 'code'))));
  return use(send, sender, [first, second]).finally(() => [sender.close(), first.close(), second.close()]);
}

testBothWays({
  'a broadcast needs its flag, and reaches every socket at the port': () =>
    withAudience(LOOPBACK_BROADCAST, async (send, sender, audience) => {
      const texts = Promise.all(audience.map((socket) => received(socket, 1)));
      const refused = await send('early');
      sender.setBroadcast(true);
      return [refused, await send('all'), await texts];
    }),
  'a multicast reaches every socket at the port while one of them is a member': () =>
    withAudience(GROUP, async (send, sender, [member, other]) => {
      const texts = Promise.all([received(member, 2), received(other, 2)]);
      sender.setMulticastInterface(HOST);
      sender.setMulticastTTL(0);
      await send('before');
      member.addMembership(GROUP, HOST);
      await Promise.all([once(other, 'message'), send('joined')]);
      const twice = await thrown(() => member.addMembership(GROUP, HOST));
      member.dropMembership(GROUP, HOST);
      await send('left');
      const absent = await thrown(() => member.dropMembership(GROUP, HOST));
      member.addMembership(GROUP, HOST);
      // What is sent through the loopback interface comes back anyway.
      sender.setMulticastLoopback(false);
      await send('again');
      return [await texts, twice, absent, await thrown(() => member.addMembership(GROUP, 'no address'))];
    }),
  'every form of send arrives in order, with its sender': () =>
    withPair(async (a, b, port) => {
      const texts = received(b, 4);
      const first = once(b, 'message');
      const sent = new Promise((resolve) => a.send('é', port, HOST, (...outcome) => resolve(outcome)));
      a.send(Buffer.from('abcd'), 1, 2, port, HOST);
      a.send(['x', new Uint8Array([121])], port);
      a.send('', port, HOST);
      const [, from] = (await first) as [Buffer, dgram.RemoteInfo];
      return [await texts, await sent, { ...from, port: from.port === a.address().port }, a instanceof dgram.Socket];
    }),
  'a connected socket hears only its peer': () =>
    withPair(async (a, b, port) => {
      const stranger = await bound();
      await new Promise<void>((resolve) => b.connect(a.address().port, HOST, resolve));
      const texts = received(b, 1);
      await new Promise((resolve) => stranger.send('stranger', port, HOST, resolve));
      a.send('peer', port, HOST);
      b.send('back');
      stranger.close();
      return [await received(a, 1), await texts, b.remoteAddress().address, await thrown(() => b.connect(1))];
    }),
  'a connected socket learns that nothing listens': async () => {
    const socket = await bound();
    const gone = await bound();
    const { port } = gone.address();
    await once(gone.close(), 'close');
    socket.connect(port, HOST, () => socket.send('anybody?'));
    const [error] = (await once(socket, 'error')) as [Error];
    socket.close();
    return error.message;
  },
  'a port is shared only with reuseAddr': async () => {
    const first = await bound({ reuseAddr: true });
    const { port } = first.address();
    const second = await bound({ reuseAddr: true }, port);
    const third = dgram.createSocket('udp4');
    const code = await codeOf(once(third.bind(port, HOST), 'listening'));
    first.send('to the latest', port, HOST);
    const texts = await received(second, 1);
    for (const socket of [first, second, third]) socket.close();
    return [code, texts];
  },
  'send binds the socket': () =>
    withPair(async (_a, b, port) => {
      const events: string[] = [];
      const socket = dgram.createSocket('udp4').on('listening', () => events.push('listening'));
      socket.send('hello', port, HOST, () => {
        events.push('sent');
        socket.close();
      });
      const [texts] = await Promise.all([received(b, 1), once(socket, 'close')]);
      return [events, texts];
    }),
  'wrong calls': () =>
    withPair(async (a, _b, port) => {
      const closed = dgram.createSocket('udp4').close();
      const unbound = dgram.createSocket('udp4');
      const codes = await Promise.all([
        new Promise((resolve) => a.send(Buffer.alloc(65_508), port, HOST, (error) => resolve(Reflect.get(error ?? {}, 'code')))),
        thrown(() => dgram.createSocket('udp5' as never)),
        thrown(() => a.bind(0)),
        thrown(() => a.send('x', 0, HOST)),
        thrown(() => a.send(5 as never, port, HOST)),
        thrown(() => a.send('x', 0, 2, port, HOST)),
        thrown(() => a.disconnect()),
        thrown(() => a.remoteAddress()),
        thrown(() => a.setTTL(300)),
        thrown(() => a.addMembership('no group')),
        thrown(() => closed.send('x', port, HOST)),
        thrown(() => closed.close()),
        thrown(() => unbound.address()),
        thrown(() => unbound.setBroadcast(true)),
      ]);
      unbound.close();
      return codes;
    }),
});

const PORT = 7946;

/** What each of three hosts has heard after `a` has run. Only `a` and `b` join the group. */
const heardAfter = (send: (socket: dgram.Socket, sim: Sim) => unknown): Promise<readonly string[]> =>
  resultOf(async (sim) => {
    const heard: string[] = [];
    for (const name of ['a', 'b', 'c']) {
      sim.host(name, async (host) => {
        const socket = dgram.createSocket('udp4', (data) => heard.push(`${name} ${String(data)}`));
        await once(socket.bind(PORT), 'listening');
        if (name !== 'c') socket.addMembership(GROUP);
        await host.sleep(1_000);
        if (name === 'a') await send(socket, sim);
      });
    }
    await sim.sleep(5_000);
    return heard.sort();
  });

test('a broadcast needs its flag, and reaches every machine that is not cut off', async () => {
  const heard = await heardAfter(async (socket, sim) => {
    const error = await new Promise((resolve) => socket.send('early', PORT, '255.255.255.255', resolve));
    socket.setBroadcast(true);
    sim.partition('a', 'b');
    socket.send(String(Reflect.get(Object(error), 'code')), PORT, '255.255.255.255');
  });
  expect(heard).toEqual(['a EACCES', 'c EACCES']);
});

test('a multicast reaches the members of its group', async () => {
  expect(await heardAfter((socket) => socket.send('hi', PORT, GROUP))).toEqual(['a hi', 'b hi']);
  expect(await heardAfter((socket) => [socket.setMulticastLoopback(false), socket.send('hi', PORT, GROUP)])).toEqual(['b hi']);
});

test('a TTL of 0 and the loopback interface keep datagrams on their machine', async () => {
  expect(await heardAfter((socket) => [socket.setMulticastTTL(0), socket.send('hi', PORT, GROUP)])).toEqual(['a hi']);
  expect(await heardAfter((socket) => [socket.setMulticastInterface(HOST), socket.send('hi', PORT, GROUP)])).toEqual([]);
  expect(await heardAfter((socket) => [socket.setBroadcast(true), socket.send('hi', PORT, LOOPBACK_BROADCAST)])).toEqual(['a hi']);
});

test.each([undefined, PORT])('listening(%s) waits for a UDP server, and not for a client', async (port) => {
  const seconds = await resultOf(async (sim) => {
    const server = sim.host('a', async (host) => {
      dgram.createSocket('udp4').send('starting', 8125, HOST);
      await host.sleep(3_000);
      dgram.createSocket('udp4').bind(PORT);
    });
    await server.listening(port);
    return Math.floor(sim.now() / 1_000);
  });
  expect(seconds).toBe(3);
});

test.each([
  ['network/loss', (numbers: readonly number[]) => numbers.length < 400],
  ['network/duplicate', (numbers: readonly number[]) => new Set(numbers).size < numbers.length],
  ['network/reorder', (numbers: readonly number[]) => numbers.some((number, at) => number < (numbers[at - 1] ?? 0))],
])('%s acts on datagrams', async (fault, shows) => {
  const outcomes: boolean[] = [];
  const program = async (sim: Sim): Promise<true> => {
    const numbers: number[] = [];
    sim.host('b', () => void dgram.createSocket('udp4', (data) => numbers.push(Number(data))).bind(PORT));
    sim.host('a', async (host) => {
      const socket = dgram.createSocket('udp4').bind(PORT);
      for (let number = 0; number < 400; number++) {
        await host.sleep(5);
        socket.send(String(number), PORT, 'b');
      }
    });
    await sim.eventually('the last ones arrive', () => sim.now() > 2_500, { withinMs: 3_000 });
    outcomes.push(shows(numbers));
    return true;
  };
  await resultOf(program, { faults: [fault], latencyMs: 1 });
  // The first run has no faults.
  expect([outcomes[0], outcomes.includes(true)]).toEqual([false, true]);
});
