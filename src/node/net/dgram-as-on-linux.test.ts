/**
 * One table of probes for all of `node:dgram`. Each runs on real sockets and as a host, and must see the same. Nothing leaves the loopback
 * interface: groups are joined and sent to only there, and no name needs a resolver.
 */
// @own-process AsyncLocalStorage changes how every later promise is printed.
import { AsyncLocalStorage } from 'node:async_hooks';
import dgram from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { resultOf } from '../fixtures/result-of.js';

const HOST = '127.0.0.1';
const OTHER = '127.0.0.2';
const MAPPED = `::ffff:${HOST}`;
const GROUP = '239.1.2.3';
const BROADCAST = '127.255.255.255';
/** Reserved for documentation, so no machine has it. Probes only bind to it. */
const FOREIGN = '192.0.2.1';
/** Longer than a datagram takes in the simulator. Linux delivers on loopback during the call. */
const SETTLE_MS = 2;
const PROBE_MS_MAX = 5_000;

/** The sockets of one probe. */
class Sockets {
  readonly errors = [];
  readonly #all = [];

  new(options = {}) {
    const socket = dgram.createSocket({ type: 'udp4', ...options }).on('error', (error) => this.errors.push(error));
    this.#all.push(socket);
    return socket;
  }

  async bound(address = HOST, options = {}, port = 0) {
    const socket = this.new({ type: address.includes(':') ? 'udp6' : 'udp4', ...options });
    await once(socket.bind(port, address), 'listening');
    return socket;
  }

  closed() {
    return this.new().close();
  }

  async freePort() {
    const socket = await this.bound('0.0.0.0');
    const { port } = socket.address();
    await once(socket.close(), 'close');
    return port;
  }

  async connected(from = HOST, to = HOST) {
    const [socket, peer] = [await this.bound(from), await this.bound(to)];
    await connect(socket, peer.address().port, to);
    return socket;
  }

  async closeAll() {
    for (const socket of this.#all) await socket[Symbol.asyncDispose]();
  }
}

const settled = () => sleep(SETTLE_MS).then(() => sleep(1));
const send = (socket, ...args) => new Promise((resolve) => socket.send(...args, (...outcome) => resolve(outcome)));
const connect = (socket, ...args) => new Promise((resolve) => socket.connect(...args, resolve));
const attempt = (action) =>
  Promise.resolve()
    .then(action)
    .catch((error) => error);

/** What each socket has got after the action. */
async function heard(sockets, action) {
  const texts = sockets.map((socket) => {
    const own = [];
    socket.on('message', (data, { address, family, size }) => own.push(`${data.length > 9 ? size : data} from ${family} ${address}`));
    return own;
  });
  const result = await action();
  await settled();
  return [result, texts];
}

/** A call on a socket that is new, one that is bound, and one that is closed. */
const inEachState = (call) => async (s) => {
  const outcomes = [];
  for (const socket of [s.new(), await s.bound(), s.closed()]) outcomes.push(await attempt(() => call(socket)));
  return outcomes;
};

const calls = (method, ...lists) =>
  lists.map((args) => [`${method}(${args.map(String).join(', ')})`, inEachState((socket) => socket[method](...args))]);

const creating = (name, options) => [`createSocket with ${name}`, (s) => s.new(options).type];

const binding = (name, type, ...args) => [
  `bind of ${type} to ${name}`,
  async (s) => await once(s.new({ type }).bind(...args), 'listening').then(() => 'bound'),
];

/** @param args gets the port of the receiver */
const sending = (name, args, from = HOST, to = HOST) => [
  `send ${name}`,
  async (s) => {
    const [sender, receiver] = [await s.bound(from), await s.bound(to)];
    return heard([receiver], () => send(sender, ...args(receiver.address().port)));
  },
];

const route = (from, address, to) => sending(`from ${from} to ${address}, where ${to} is bound`, (port) => ['hi', port, address], from, to);

const connecting = (from, address) => [
  `connect from ${from} to ${address}`,
  async (s) => {
    const socket = await s.bound(from);
    return [await connect(socket, 40_000, address), socket.address(), await attempt(() => socket.remoteAddress())];
  },
];

/** Which of the sockets at one port gets a datagram, if they can be bound. */
const sharing = (addresses, options = addresses.map(() => ({ reuseAddr: true }))) => [
  `${addresses.join(' and ')} share a port with ${JSON.stringify(options)}`,
  async (s) => {
    const port = await s.freePort();
    const sockets = [];
    for (const [at, address] of addresses.entries()) sockets.push(await s.bound(address, options[at], port));
    return heard(sockets, async () => send(await s.bound(), 'hi', port, HOST));
  },
];

const toGroup = (name, group, address, prepare) => [
  `a multicast ${name}`,
  async (s) => {
    const [sender, receiver] = [await s.bound(), await s.bound(address)];
    sender.setMulticastInterface(HOST);
    await prepare?.(receiver, sender, s);
    return heard([receiver], () => send(sender, 'hi', receiver.address().port, group));
  },
];

const join = (socket) => socket.addMembership(GROUP, HOST);
const failingLookup = (host, family, found) => process.nextTick(found, host === 'nowhere' ? new Error('no such name') : null, host, family);
const blocking = () => {
  const list = new net.BlockList();
  list.addAddress(HOST);
  return list;
};

const PROBES = [
  creating('an unknown type', { type: 'udp5' }),
  creating('no type', { type: undefined }),
  creating('a lookup that is no function', { lookup: 'dns' }),
  creating('a signal that is none', { signal: {} }),
  creating('a negative buffer size', { recvBufferSize: -1 }),
  creating('a fraction as buffer size', { sendBufferSize: 1.5 }),
  creating('a string as buffer size', { recvBufferSize: '1024' }),
  creating('a block list that is none', { sendBlockList: [HOST] }),
  ['createSocket without arguments', () => dgram.createSocket()],
  [
    'a subclass',
    () => {
      class Own extends dgram.Socket {}
      const socket = new Own('udp4').close();
      return [socket instanceof Own, socket instanceof dgram.Socket];
    },
  ],
  [
    'buffer sizes as options',
    async (s) => {
      const socket = await s.bound(HOST, { recvBufferSize: 10_000, sendBufferSize: 1 });
      return [socket.getRecvBufferSize(), socket.getSendBufferSize()];
    },
  ],
  ['a signal that has aborted', (s) => s.new({ signal: AbortSignal.abort() }).bind(0, HOST)],
  [
    'a signal that aborts',
    async (s) => {
      const controller = new AbortController();
      const socket = await s.bound(HOST, { signal: controller.signal });
      controller.abort();
      await once(socket, 'close');
      return socket.address();
    },
  ],

  ...calls('address', []),
  ...calls('remoteAddress', []),
  ...calls('disconnect', []),
  ...calls('close', []),
  ...calls('ref', []),
  ...calls('unref', []),
  ...calls('bind', [0, HOST]),
  ...calls('connect', [0], [65_536], ['http'], [40_000, 5], [40_000, HOST]),
  ...calls('sendto', ['hi', 40_000, HOST], ['hi', 0, 2, 40_000]),
  ...calls('setBroadcast', [true]),
  ...calls('setMulticastLoopback', [false]),
  ...calls('setTTL', [0], [1], [1.5], [255], [256], [Number.NaN], ['8']),
  ...calls('setMulticastTTL', [-2], [-1], [0], [256], [undefined]),
  ...calls('setMulticastInterface', [HOST], ['0.0.0.0'], [FOREIGN], ['lo'], [''], ['::'], [undefined]),
  ...calls('addMembership', [GROUP, HOST], [], [HOST, HOST], ['group', HOST], [5, HOST], [GROUP, 'lo'], [GROUP, FOREIGN], [GROUP, '']),
  ...calls('dropMembership', [GROUP, HOST], [], [HOST, HOST], [GROUP, FOREIGN]),
  ...calls('setRecvBufferSize', [4_096], [0], [-1], [1.5], ['1'], [2 ** 31]),
  ...calls('setSendBufferSize', [4_096], [undefined]),
  ['getRecvBufferSize()', inEachState((socket) => socket.getRecvBufferSize() > 0)],
  ['getSendBufferSize()', inEachState((socket) => socket.getSendBufferSize() > 0)],
  ...calls('getSendQueueSize', []),
  ...calls('getSendQueueCount', []),

  binding('a foreign address', 'udp4', 0, FOREIGN),
  binding('another loopback address', 'udp4', 0, OTHER),
  binding('a group', 'udp4', 0, GROUP),
  binding('a broadcast address', 'udp4', 0, BROADCAST),
  binding('localhost', 'udp4', 0, 'localhost'),
  binding('an address of IPv6', 'udp4', 0, '::1'),
  binding('an address of IPv4', 'udp6', 0, HOST),
  binding('a number as address', 'udp4', 0, 5),
  binding('a port that is no number', 'udp4', 'any', HOST),
  binding('options', 'udp4', { port: 0, address: HOST, exclusive: true }),
  binding('options with the descriptor -1', 'udp4', { address: HOST, fd: -1 }),
  ['ipv6Only on udp4', (s) => s.bound(HOST, { ipv6Only: true })],
  ['a second bind while the first is under way', (s) => s.new().bind(0, HOST).bind(0, HOST)],
  ['options while the bind is under way', (s) => s.new().bind(0, HOST).setBroadcast(true)],
  [
    'a socket after a failed bind',
    async (s) => {
      const socket = s.new();
      await attempt(() => once(socket.bind(0, FOREIGN), 'listening'));
      return [socket.address(), socket.setTTL(5)];
    },
  ],
  [
    'the callback of a failed bind is forgotten',
    async (s) => {
      const [socket, started] = [s.new(), []];
      socket.bind(0, FOREIGN, () => started.push('first')).once('error', () => socket.bind(0, HOST, () => started.push('second')));
      await settled();
      return started;
    },
  ],
  [
    'a failed bind drops what waits to be sent',
    async (s) => {
      const [socket, receiver] = [s.new(), await s.bound()];
      socket.bind(0, FOREIGN).once('error', () => socket.bind(0, HOST));
      return heard([receiver], () => socket.send('hi', receiver.address().port, HOST));
    },
  ],
  [
    'a failed lookup',
    async (s) => {
      const socket = s.new({ lookup: failingLookup });
      await attempt(() => once(socket.bind(0, 'nowhere'), 'listening'));
      await once(socket.bind(0, HOST), 'listening');
      socket.send('hi', 40_000, 'nowhere');
      return [await send(socket, 'hi', 40_000, 'nowhere'), await connect(socket, 40_000, 'nowhere')];
    },
  ],
  [
    'a lookup that returns no address',
    async (s) => {
      const socket = await s.bound(HOST, { lookup: failingLookup });
      return send(socket, 'hi', 40_000, 'no address');
    },
  ],
  [
    'close before the bind has ended',
    async (s) => {
      const events = [];
      s.new()
        .on('listening', () => events.push('listening'))
        .bind(0, HOST)
        .close(() => events.push('close'));
      await settled();
      return events;
    },
  ],
  [
    'the order of events around a first send',
    async (s) => {
      const [socket, events] = [s.new(), []];
      for (const event of ['listening', 'close']) socket.on(event, () => events.push(event));
      socket.send('hi', await s.freePort(), HOST, () => events.push('sent'));
      socket.close();
      await settled();
      return events;
    },
  ],
  [
    'bindSync and connectSync, where Node has them',
    (s) => {
      const socket = s.new();
      return [socket.bindSync?.({ address: HOST }), socket.connectSync?.(40_000)];
    },
  ],

  sending('a string', (port) => ['é', port, HOST]),
  sending('nothing', (port) => [[], port, HOST]),
  sending('a list', (port) => [['a', Buffer.from('b'), new Uint16Array([0x6463])], port, HOST]),
  sending('a DataView', (port) => [new DataView(new Uint8Array([97, 98, 99]).buffer, 1), port, HOST]),
  sending('an ArrayBuffer', (port) => [new ArrayBuffer(1), port, HOST]),
  sending('a list with a number', (port) => [['a', 1], port, HOST]),
  sending('a list with too many parts', (port) => [Array(1_025).fill('a'), port, HOST]),
  sending('a range', (port) => ['abcd', 1, 2, port, HOST]),
  sending('a range of a list', (port) => [['abcd'], 1, 2, port, HOST]),
  sending('a range beyond the end', (port) => ['abcd', 3, 2, port, HOST]),
  sending('without an address', (port) => ['hi', port]),
  sending('to a port in a string', (port) => ['hi', String(port), HOST]),
  sending('to port 0', () => ['hi', 0, HOST]),
  sending('without a port', () => ['hi']),
  sending('to a number as address', (port) => ['hi', port, 5]),
  sending('the largest datagram', (port) => [Buffer.alloc(65_507), port, HOST]),
  sending('one byte more', (port) => [Buffer.alloc(65_508), port, HOST]),
  route(HOST, 'localhost', HOST),
  route(HOST, '::1', HOST),
  route(HOST, MAPPED, HOST),
  route(HOST, OTHER, HOST),
  route('0.0.0.0', OTHER, '0.0.0.0'),
  route('0.0.0.0', '0.0.0.0', HOST),
  route(OTHER, '0.0.0.0', OTHER),
  route(HOST, BROADCAST, '0.0.0.0'),
  [
    'a message has its own memory',
    async (s) => {
      const socket = await s.bound();
      socket.send('hi', socket.address().port, HOST);
      const [{ buffer, byteOffset }, from] = await once(socket, 'message');
      return [buffer.byteLength, byteOffset, Object.keys(from)];
    },
  ],
  [
    'a message has the async context of its socket',
    async (s) => {
      const storage = new AsyncLocalStorage();
      const socket = await storage.run('made', () => s.bound());
      storage.run('sent', () => socket.send('hi', socket.address().port, HOST));
      return new Promise((resolve) => socket.on('message', () => resolve(storage.getStore())));
    },
  ],
  [
    'a socket that is bound after a send gets nothing',
    async (s) => {
      const [sender, late, port] = [await s.bound(), s.new(), await s.freePort()];
      return heard([late], () => sender.send('hi', port, HOST, () => late.bind(port, HOST)));
    },
  ],
  [
    'block lists',
    async (s) => {
      const [sender, receiver] = [
        await s.bound(HOST, { sendBlockList: blocking() }),
        await s.bound(HOST, { receiveBlockList: blocking() }),
      ];
      const { port } = receiver.address();
      return heard([receiver], async () => [
        await send(sender, 'a', port, HOST),
        await connect(sender, port, HOST),
        await send(receiver, 'b', port, HOST),
      ]);
    },
  ],

  connecting(HOST, HOST),
  connecting('0.0.0.0', OTHER),
  connecting('0.0.0.0', '0.0.0.0'),
  connecting(HOST, BROADCAST),
  connecting(HOST, '::1'),
  ['a second connect', async (s) => (await s.connected()).connect(40_000, HOST)],
  ['a connected socket sends with a port', async (s) => send(await s.connected(), 'hi', 40_000, HOST)],
  ['a connected socket sends a range', async (s) => send(await s.connected(), 'abcd', 1, 2)],
  [
    'a send while the connect is under way',
    async (s) => {
      const socket = await s.bound();
      socket.connect(40_000, HOST);
      return [await attempt(() => send(socket, 'hi'))];
    },
  ],
  [
    'a send that a connect overtakes',
    async (s) => {
      const socket = await s.bound();
      socket.connect(40_000, HOST);
      return send(socket, 'hi', 40_000, HOST);
    },
  ],
  [
    'disconnect gives up a free port',
    async (s) => {
      const [socket, receiver] = [await s.connected('0.0.0.0'), await s.bound()];
      socket.disconnect();
      return [socket.address(), await heard([receiver], () => send(socket, 'hi', receiver.address().port, HOST)), socket.address()];
    },
  ],
  [
    'disconnect keeps a chosen port',
    async (s) => {
      const socket = await s.bound(HOST, {}, await s.freePort());
      await connect(socket, 40_000, HOST);
      socket.disconnect();
      return socket.address();
    },
  ],
  ...[1, 2, 3].map((count) => [
    `a connected socket sends ${count} to a closed port`,
    async (s) => {
      const socket = await s.bound();
      await connect(socket, await s.freePort(), HOST);
      return Promise.all(Array.from({ length: count }, () => send(socket, 'hi')));
    },
  ]),
  ['other sockets learn nothing of a closed port', async (s) => send(await s.bound(), 'hi', await s.freePort(), HOST)],
  [
    'a connected socket gets its peer before a later socket',
    async (s) => {
      const [peer, first] = [await s.bound(), await s.bound('0.0.0.0', { reuseAddr: true }, await s.freePort())];
      const { port } = first.address();
      await connect(first, peer.address().port, HOST);
      const second = await s.bound(HOST, { reuseAddr: true }, port);
      return heard([first, second], async () => [await send(peer, 'peer', port, HOST), await send(await s.bound(), 'other', port, HOST)]);
    },
  ],

  sharing([HOST, HOST]),
  sharing([HOST, '0.0.0.0']),
  sharing(['0.0.0.0', HOST]),
  sharing([HOST, OTHER], []),
  sharing([HOST, '0.0.0.0'], []),
  sharing([HOST, HOST], [{ reuseAddr: true }]),
  sharing([HOST, HOST], [{ reuseAddr: true }, { reusePort: true }]),
  [
    'reusePort spreads senders',
    async (s) => {
      const first = await s.bound(HOST, { reusePort: true });
      const { port } = first.address();
      const sockets = [first, await s.bound(HOST, { reusePort: true }, port)];
      const [, texts] = await heard(sockets, async () => {
        for (let sender = 0; sender < 40; sender++) await send(await s.bound(), 'hi', port, HOST);
      });
      return [texts.flat().length, texts.map(({ length }) => length > 0)];
    },
  ],

  toGroup('without a member', GROUP, '0.0.0.0'),
  toGroup('to a member', GROUP, '0.0.0.0', join),
  toGroup('to a member that is bound to its interface', GROUP, HOST, join),
  toGroup('to a member that is bound to another group', GROUP, '239.1.2.4', join),
  toGroup('to a machine with another member', GROUP, GROUP, async (_receiver, _sender, s) => join(await s.bound())),
  toGroup('after the member has closed', GROUP, GROUP, async (_receiver, _sender, s) => {
    const member = await s.bound();
    join(member);
    member.close();
  }),
  toGroup('to all hosts', '224.0.0.1', '0.0.0.0'),
  toGroup('to all routers', '224.0.0.2', '0.0.0.0'),
  [
    'a send after joining without a bind',
    (s) => {
      const socket = s.new();
      join(socket);
      socket.send('hi', 40_000, HOST);
    },
  ],
  [
    'a bind after joining',
    (s) => {
      const socket = s.new();
      join(socket);
      return once(socket.bind(0), 'listening');
    },
  ],
  [
    'too many groups',
    async (s) => {
      const socket = await s.bound();
      for (let group = 0; group < 5_000; group++) socket.addMembership(`239.1.${group >> 8}.${group & 255}`, HOST);
    },
  ],
  ['udp4 joins a group of IPv6', async (s) => (await s.bound()).addMembership('ff02::7', '::%lo')],
  ...['0.0.0.0', HOST, BROADCAST].map((address) => [
    `a broadcast to a socket at ${address}`,
    async (s) => {
      const [sender, receiver] = [await s.bound(), await s.bound(address)];
      sender.setBroadcast(true);
      return heard([receiver], () => send(sender, 'hi', receiver.address().port, BROADCAST));
    },
  ]),
];

const PROBES_OF_IPV6 = [
  ['udp6 sends to an address of IPv4', async (s) => send(s.new({ type: 'udp6' }), 'hi', 40_000, HOST)],
  binding('a mapped address', 'udp6', 0, MAPPED),
  binding('a foreign address', 'udp6', 0, '2001:db8::1'),
  ['ipv6Only at a mapped address', (s) => s.bound(MAPPED, { ipv6Only: true })],
  ['ipv6Only sends to a mapped address', async (s) => send(await s.bound('::', { ipv6Only: true }), 'hi', 40_000, MAPPED)],
  route('::', '::1', '::'),
  route('::', '::', '::1'),
  route('::', '0:0:0:0:0:0:0:1', '::1'),
  route('::', '::1%lo', '::1'),
  route('::', '::1', '0.0.0.0'),
  route('::', MAPPED, HOST),
  route('::1', MAPPED, HOST),
  route(MAPPED, '::1', '::'),
  route(MAPPED, MAPPED, '::'),
  route(HOST, HOST, '::'),
  route(HOST, HOST, '::1'),
  sending('the largest datagram of IPv6', (port) => [Buffer.alloc(65_527), port, '::1'], '::1', '::1'),
  sending('one byte more of IPv6', (port) => [Buffer.alloc(65_528), port, '::1'], '::1', '::1'),
  sending('too much to a mapped address', (port) => [Buffer.alloc(65_508), port, MAPPED], '::'),
  connecting('::', '::1'),
  connecting('::', MAPPED),
  connecting('::', HOST),
  connecting('::1', MAPPED),
  connecting(MAPPED, '::1'),
  sharing(['0.0.0.0', '::']),
  sharing(['0.0.0.0', MAPPED]),
  sharing(['0.0.0.0', '::'], []),
  sharing(['::', '0.0.0.0'], [{ ipv6Only: true }]),
  toGroup('to a member of udp6', GROUP, '::', join),
  ['udp6 chooses its multicast interface', async (s) => (await s.bound('::')).setMulticastInterface('::%lo')],
];

/** Free ports differ, and errors have no enumerable message. */
function shown(_key, value) {
  if (value instanceof dgram.Socket) return 'a socket';
  if (value instanceof Error) return { ...value, name: value.name, message: value.message };
  return value;
}

async function outcomeOf(probe) {
  const sockets = new Sockets();
  const result = await Promise.race([attempt(() => probe(sockets)), sleep(PROBE_MS_MAX, 'no result', { ref: false })]);
  await settled();
  await sockets.closeAll();
  return JSON.stringify({ result, errors: sockets.errors }, shown).replace(/(?<="port":|[\d:]:)\d{4,5}\b/g, 'PORT');
}

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((one) => one?.address === '::1');
const table = [...PROBES, ...(hasIpv6 ? PROBES_OF_IPV6 : [])];
let simulated;

/** One simulation for the whole table, since its start takes longer than a probe. */
const simulateAll = () =>
  resultOf(
    (sim) =>
      sim.host('one', async () => {
        const outcomes = new Map();
        for (const [name, probe] of table) outcomes.set(name, await outcomeOf(probe));
        return outcomes;
      }).finished,
    { latencyMs: 1 },
  );

test.runIf(process.platform === 'linux').each(table)('%s', async (name, probe) => {
  simulated ??= await simulateAll();
  const real = await outcomeOf(probe);
  expect(real).not.toContain('no result');
  expect(simulated.get(name)).toBe(real);
});
