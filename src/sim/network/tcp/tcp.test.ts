import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../../core/ports.js';
import { scaled } from '../../../fixtures/effort.js';
import { NodeClock } from '../../hosts/clock.js';
import { Kernel } from '../../kernel/kernel.js';
import { Network } from '../network.js';
import type { Process } from '../../kernel/process.js';
import { randomOf } from '../../random.js';
import { SimTcp } from './tcp.js';
import type { TcpConnection, TcpHandler, TcpStack } from '../../../core/tcp.js';

interface Host {
  readonly process: Process;
  readonly stack: TcpStack;
}

function worldOf(seed = 1) {
  const dark = new Set<NodeId>();
  const kernel = new Kernel({
    random: randomOf(seed),
    strategy: { kind: 'random' },
    quantumMicros: 1,
    limits: { events: 1_000_000, simMicros: 1_000_000_000_000, queueLength: 1_000_000 },
    onCrash: (_, error) => {
      throw error;
    },
    onKill: (process) => tcp.ended(process),
  });
  const network = new Network(kernel, {
    latencyMicrosMin: 100,
    latencyMicrosMax: 500,
    jitterMicros: 200,
    tailOneIn: 0,
    tailMicros: 0,
    bytesPerSecond: 0,
  });
  const tcp = new SimTcp({ host: kernel, link: network, hasPower: (node) => !dark.has(node) });
  const boot = (node: NodeId, incarnation = 1): Host => {
    dark.delete(node);
    const process = kernel.newProcess(node, incarnation, new NodeClock(0));
    return { process, stack: tcp.attach(process) };
  };
  const cutPower = ({ process }: Host): void => {
    dark.add(process.node);
    kernel.kill(process, 'power loss');
  };
  return { kernel, network, boot, cutPower };
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (parts: readonly Uint8Array[]): string => parts.map((part) => new TextDecoder().decode(part)).join('');
const FROM = { port: 50_000, address: '10.0.0.1' };
const at = (port: number, address = '10.0.0.2') => ({ node: 'server', port, address });
const none = (): void => undefined;

/** Records what one end learns. */
class Ear implements TcpHandler {
  readonly parts: Uint8Array[] = [];
  readonly events: string[] = [];
  connected(): void {
    this.events.push('connected');
  }
  data(part: Uint8Array): void {
    this.parts.push(part);
  }
  ended(): void {
    this.events.push(`ended after '${text(this.parts)}'`);
  }
  failed(why: string): void {
    this.events.push(why);
  }
}

/** A server that records, and its connections. */
function listen({ stack }: Host, port = 80): { readonly ears: Ear[]; readonly connections: TcpConnection[] } {
  const ears: Ear[] = [];
  const connections: TcpConnection[] = [];
  stack.listen(port, (connection) => {
    connections.push(connection);
    connection.resume();
    const ear = new Ear();
    ears.push(ear);
    return ear;
  });
  return { ears, connections };
}

describe('a connection', () => {
  it('delivers every byte in order in both directions, and half-closes', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(fc.string({ maxLength: 50 }), { maxLength: 20 }), fc.nat(1000), async (writes, seed) => {
        const { kernel, boot } = worldOf(seed);
        const server = boot('server');
        const received: Uint8Array[] = [];
        server.stack.listen(80, (connection) => {
          connection.resume();
          return {
            data: (part) => void received.push(part),
            // Answers after the client has said everything.
            ended: () => {
              for (const part of received) connection.send(part, none);
              connection.end();
            },
            failed: none,
          };
        });
        const ear = new Ear();
        const connection = boot('client').stack.connect(FROM, at(80), ear);
        connection.resume();
        for (const write of writes) connection.send(bytes(write), none);
        connection.end();
        await kernel.run();
        expect(text(received)).toBe(writes.join(''));
        expect(ear.events).toEqual(['connected', `ended after '${writes.join('')}'`]);
      }),
      { numRuns: 100 },
    );
  });

  it('stops taking writes when the peer does not read, and goes on when it does', async () => {
    const { kernel, boot } = worldOf();
    const { ears, connections } = listen(boot('server'));
    const connection = boot('client').stack.connect(FROM, at(80), new Ear());
    kernel.after(10_000, undefined, 'pause', () => connections[0]?.pause());
    let accepted = 0;
    kernel.after(20_000, undefined, 'write', () => {
      for (let i = 0; i < 100; i++) connection.send(new Uint8Array(65_536), () => accepted++);
    });
    let stalledAt = 0;
    kernel.after(1_000_000, undefined, 'resume', () => {
      stalledAt = accepted;
      connections[0]?.resume();
    });
    await kernel.run();
    expect(stalledAt).toBeGreaterThan(0);
    expect(stalledAt).toBeLessThan(70);
    expect(accepted).toBe(100);
    expect(ears[0]?.parts.reduce((sum, part) => sum + part.length, 0)).toBe(6_553_600);
  });

  it('is refused where nobody listens, or only for the machine itself', async () => {
    const { kernel, boot } = worldOf();
    const server = boot('server');
    server.stack.listen(81, () => new Ear(), { address: '127.0.0.1' });
    const [closed, local, own] = [new Ear(), new Ear(), new Ear()];
    const client = boot('client');
    client.stack.connect(FROM, at(80), closed);
    client.stack.connect(FROM, at(81), local);
    server.stack.connect(FROM, at(81, '127.0.0.1'), own);
    await kernel.run();
    expect([closed, local, own].map((ear) => ear.events)).toEqual([['refused'], ['refused'], ['connected']]);
  });

  it('has a port of its own, and a port has one listener', () => {
    const { boot } = worldOf();
    const { stack } = boot('server');
    expect(stack.bind(0, '0.0.0.0')).toBe(49_152);
    const listener = stack.listen(0, () => new Ear());
    expect(listener.port).toBe(49_153);
    expect(() => stack.listen(49_153, () => new Ear())).toThrow(expect.objectContaining({ code: 'in-use' }));
    listener.close();
    expect(stack.listen(49_153, () => new Ear()).port).toBe(49_153);
  });
});

it('under any actions and outages, what arrives is a prefix of what was written, and all of it unless an end gave up', async () => {
  const sizes = [1, 1_000, 300_000, 5_000_000];
  const action = fc.tuple(
    fc.constantFrom('send', 'send', 'send', 'pause', 'resume', 'cut', 'heal', 'keep-alive', 'end', 'close', 'reset', 'kill'),
    fc.constantFrom(0, 1),
    fc.constantFrom(0, 300, 2_000_000),
    fc.constantFrom(...sizes),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(action, { maxLength: 10 }), fc.nat(), async (actions, seed) => {
      const { kernel, network, boot } = worldOf(seed);
      const hosts = [boot('client'), boot('server')] as const;
      const { ears, connections } = listen(hosts[1]);
      ears.unshift(new Ear());
      connections.unshift(hosts[0].stack.connect(FROM, at(80), ears[0]!));
      await kernel.run();
      const written: [Uint8Array[], Uint8Array[]] = [[], []];
      const [isOver, isEnded] = [
        [false, false],
        [false, false],
      ];
      for (const [kind, side, micros, size] of actions) {
        const connection = connections[side]!;
        const link = [hosts[side].process.node, connection.remote.node] as const;
        if (kind === 'cut' || kind === 'heal') network.links.change(...link, { isCut: kind === 'cut' });
        else if (isOver[side] || (kind === 'send' && isEnded[side])) continue;
        else if (kind === 'kill') kernel.kill(hosts[side].process, 'killed');
        else if (kind === 'keep-alive') connection.keepAlive({ idleMicros: 30_000_000, intervalMicros: 1_000_000, probes: 10 });
        else if (kind !== 'send') connection[kind]();
        else connection.send(written[side][written[side].push(new Uint8Array(size).fill(written[side].length)) - 1]!, none);
        isOver[side] ||= ['close', 'reset', 'kill'].includes(kind);
        isEnded[side] ||= kind === 'end';
        kernel.after(micros, undefined, 'next', () => kernel.stop());
        await kernel.run();
      }
      network.links.changeAll({ isCut: false });
      for (const connection of connections.filter((_, side) => !isOver[side])) {
        connection.keepAlive(undefined);
        connection.resume();
        connection.end();
      }
      await kernel.run();
      for (const side of [0, 1] as const) {
        const [got, sent] = [Buffer.concat(ears[side]!.parts), Buffer.concat(written[1 - side]!)];
        expect(got.equals(isOver.includes(true) ? sent.subarray(0, got.length) : sent)).toBe(true);
        if (!isOver[side]) expect(ears[side]!.events.at(-1)?.slice(0, 5)).toMatch(/ended|reset/);
      }
    }),
    { numRuns: Number(process.env.TCP_RUNS ?? scaled(100)), seed: 1 },
  );
});

describe('a peer', () => {
  const connectedTo = async (node: Host, world: ReturnType<typeof worldOf>) => {
    listen(node);
    const ear = new Ear();
    const connection = world.boot('client').stack.connect(FROM, at(80), ear);
    connection.resume();
    await world.kernel.run();
    return { ear, connection };
  };

  it('sees the end when the process dies, and a broken pipe at its second write after that', async () => {
    const world = worldOf();
    const server = world.boot('server');
    const { ear, connection } = await connectedTo(server, world);
    world.kernel.kill(server.process, 'killed');
    await world.kernel.run();
    expect(ear.events).toEqual(['connected', "ended after ''"]);
    const failures: unknown[] = [];
    for (const word of ['late', 'later']) {
      connection.send(bytes(word), (failure) => failures.push(failure));
      await world.kernel.run();
    }
    expect(failures).toEqual([undefined, 'closed']);
  });

  it('learns nothing of a power loss until it writes', async () => {
    const world = worldOf();
    const server = world.boot('server');
    const { ear, connection } = await connectedTo(server, world);
    world.cutPower(server);
    await world.kernel.run();
    expect(ear.events).toEqual(['connected']);
    const before = world.kernel.now();
    connection.send(bytes('late'), none);
    await world.kernel.run();
    expect(ear.events.at(-1)).toBe('timeout');
    expect(world.kernel.now() - before).toBeCloseTo(924_600_000, -4);
  });

  it('sees a reset when the machine is back and does not know the connection', async () => {
    const world = worldOf();
    const server = world.boot('server');
    const { ear, connection } = await connectedTo(server, world);
    world.cutPower(server);
    connection.send(bytes('late'), none);
    world.kernel.after(2_000_000, undefined, 'power', () => void world.boot('server', 2));
    await world.kernel.run();
    expect(ear.events.at(-1)).toBe('reset');
  });

  it('sees a reset when the other end closes with unread data', async () => {
    const world = worldOf();
    const server = world.boot('server');
    server.stack.listen(80, (connection) => {
      world.kernel.after(1_000_000, server.process, 'close', () => connection.close());
      return new Ear();
    });
    const ear = new Ear();
    const connection = world.boot('client').stack.connect(FROM, at(80), ear);
    connection.resume();
    connection.send(bytes('unread'), none);
    await world.kernel.run();
    expect(ear.events).toEqual(['connected', 'reset']);
  });

  it('learns after a partition that keep-alive has given the connection up', async () => {
    const { kernel, network, boot } = worldOf();
    const { ears } = listen(boot('server'));
    const connection = boot('client').stack.connect(FROM, at(80), new Ear());
    await kernel.run();
    connection.keepAlive({ idleMicros: 1_000_000, intervalMicros: 1_000_000, probes: 10 });
    network.links.change('client', 'server', { isCut: true });
    kernel.after(20_000_000, undefined, 'heal', () => network.links.changeAll({ isCut: false }));
    await kernel.run();
    expect(ears[0]?.events).toEqual(['reset']);
  });

  it('times out behind a partition', async () => {
    const world = worldOf();
    const server = world.boot('server');
    const { ear, connection } = await connectedTo(server, world);
    world.network.links.change('client', 'server', { isCut: true });
    connection.send(bytes('lost'), none);
    connection.send(bytes('also lost'), none);
    await world.kernel.run();
    expect(ear.events.at(-1)).toBe('timeout');
  });
});

it('one seed gives one trace hash, and other bytes another', async () => {
  const hashOf = async (seed: number, word: string): Promise<string> => {
    const { kernel, boot } = worldOf(seed);
    listen(boot('server'));
    boot('client').stack.connect(FROM, at(80), new Ear()).send(bytes(word), none);
    await kernel.run();
    return kernel.traceHash();
  };
  const [one, same, otherSeed, otherBytes] = await Promise.all([hashOf(1, 'a'), hashOf(1, 'a'), hashOf(2, 'a'), hashOf(1, 'b')]);
  expect(same).toBe(one);
  expect(otherSeed).not.toBe(one);
  expect(otherBytes).not.toBe(one);
});
