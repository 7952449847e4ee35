import { connect, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeFrame, FrameReader } from '../core/frame.js';
import { transportContract } from '../fixtures/transport-contract.js';
import { RealClock } from './clock.js';
import { tcpCluster } from './fixtures/tcp-cluster.js';
import { RealRandom } from './random.js';
import { proofOf } from './shared-secret.js';
import { openTcpTransport } from './tcp-transport.js';

const SECRET = 'the-secret-of-this-test';
const HELLO = Buffer.from(`kelpie/1+secret ${'0'.repeat(32)}client`);

transportContract('TCP with a shared secret', { make: (nodes) => tcpCluster(nodes, undefined, SECRET) });

test('a node accepts only the proof for this connection and direction, and sends no proof before it', async () => {
  const node = await openTcpTransport({
    self: 'n1',
    listen: { host: '127.0.0.1', port: 0 },
    secret: SECRET,
    addressOf: () => undefined,
    clock: new RealClock(),
    random: new RealRandom(),
    tracer: { emit: () => undefined, count: () => undefined },
  });
  onTestFinished(() => node.close());
  const received: string[] = [];
  node.listen((_, bytes) => received.push(Buffer.from(bytes).toString()));
  /** Sends a hello, a proof and a message. */
  const client = (proofFor: (hello: Buffer) => Uint8Array): { readonly socket: Socket; readonly frames: Buffer[] } => {
    const socket = connect({ host: '127.0.0.1', port: node.address?.port ?? 0 }).on('error', () => undefined);
    const reader = new FrameReader(1_000);
    const frames: Buffer[] = [];
    socket.on('data', (bytes) =>
      reader.push(bytes, (frame) => {
        if (frames.push(Buffer.from(frame)) > 1) return;
        socket.write(Buffer.concat([HELLO, proofFor(Buffer.from(frame)), Buffer.from('message')].map((one) => encodeFrame(one))));
      }),
    );
    return { socket, frames };
  };

  let earlier: Uint8Array = new Uint8Array();
  const good = client((hello) => (earlier = proofOf(SECRET, 'initiator', HELLO, hello)));
  await vi.waitFor(() => expect([received, good.frames.length]).toEqual([['message'], 2]), 10_000);
  for (const proofFor of [() => earlier, () => Buffer.from('short'), (hello: Buffer) => proofOf(SECRET, 'acceptor', HELLO, hello)]) {
    const { socket, frames } = client(proofFor);
    await new Promise((resolve) => socket.on('close', resolve));
    expect(frames).toHaveLength(1);
  }
  expect(received).toEqual(['message']);
});
