import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generate } from 'selfsigned';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { transportContract } from '../fixtures/transport-contract.js';
import type { NodeId, ProgramEvent } from '../core/ports.js';
import { RealClock } from './clock.js';
import { type Authority, newAuthority } from './fixtures/certificates.js';
import { tcpCluster } from './fixtures/tcp-cluster.js';
import { CLIENT_NAME, type NodeIdentity, readIdentity } from './node-identity.js';
import { RealRandom } from './random.js';
import { openTcpTransport, type PeerAddress, type TcpTransport } from './tcp-transport.js';

const clock = new RealClock();
const random = new RealRandom();
const listen: PeerAddress = { host: '127.0.0.1', port: 0 };
const tracer = { emit: () => undefined, count: () => undefined };

let folder: string;
let authority: Authority;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kelpie-tls-'));
  authority = await newAuthority(folder);
});
afterAll(() => rm(folder, { recursive: true }));

const identityOf = async (name: string): Promise<NodeIdentity> => readIdentity(await authority.filesFor(name), name);

transportContract('TCP with TLS', { make: (nodes) => tcpCluster(nodes, identityOf) });

describe('a node with a certificate', () => {
  const open: TcpTransport[] = [];
  afterAll(async () => {
    await Promise.all(open.map((transport) => transport.close()));
  });

  /** What n1 gets from a peer, or why it refuses the connection. */
  async function meets(peer: string, identity: NodeIdentity | undefined, known = true): Promise<string> {
    const addresses = new Map<NodeId, PeerAddress>(known ? [[peer, listen]] : []);
    const addressOf = (node: NodeId): PeerAddress | undefined => addresses.get(node);
    return new Promise((resolve, reject) => {
      const emit = (event: ProgramEvent): void => {
        if (event.type === 'transport.refused') resolve(`refused: ${(event as unknown as { readonly detail: string }).detail}`);
      };
      const meet = async (): Promise<void> => {
        const first = await openTcpTransport({
          self: 'n1',
          listen,
          addressOf,
          identity: await identityOf('n1'),
          clock,
          random,
          tracer: { ...tracer, emit },
        });
        open.push(first);
        first.listen((from, bytes) => resolve(`${from} says ${new TextDecoder().decode(bytes)}`));
        const second = await openTcpTransport({ self: peer, addressOf: () => first.address, identity, clock, random, tracer });
        open.push(second);
        second.send('n1', new TextEncoder().encode('hello'));
      };
      meet().catch(reject);
    });
  }

  test('takes a peer whose certificate has its name, and clients', async () => {
    expect(await meets('n2', await identityOf('n2'))).toBe('n2 says hello');
    expect(await meets('client-7', await identityOf(CLIENT_NAME), false)).toBe('client-7 says hello');
  });

  test('refuses a peer with the certificate of another one, of another authority, or none', async () => {
    const stranger = await newAuthority(folder, 'stranger');
    expect(await meets('n2', await identityOf('n3'))).toBe(
      'refused: the certificate of the other side is for n3, and it says that it is n2',
    );
    expect(await meets('n2', await identityOf(CLIENT_NAME))).toMatch(/^refused: .* is for client, and it says that it is n2$/);
    expect(await meets('n2', await readIdentity(await stranger.filesFor('n2'), 'n2'))).toMatch(/^refused: /);
    expect(await meets('n2', undefined)).toBe(
      'refused: the other side does not use TLS, and this one does; give both the setting tls, or neither',
    );
  });
});

describe('files for TLS are checked before the node starts:', () => {
  test('a certificate for another node', async () => {
    const files = await authority.filesFor('n1');
    await expect(readIdentity(files, 'n2')).rejects.toThrow('tls.certificate: the file is for n1, and must be for n2');
  });

  test('a certificate whose name looks like several', async () => {
    const subjectAltName = { name: 'subjectAltName', altNames: [{ type: 2, value: 'n1, DNS:n2, x' }] } as const;
    const { cert, private: key } = await generate([{ name: 'commonName', value: 'n1' }], { extensions: [subjectAltName] });
    const files = { certificate: join(folder, 'odd.pem'), key: join(folder, 'odd.key'), authority: join(folder, 'odd.pem') };
    await Promise.all([writeFile(files.certificate, cert), writeFile(files.key, key)]);
    await expect(readIdentity(files, 'n2')).rejects.toThrow(/^tls\.certificate: the file is for n1, "n1.*, and must be for n2$/);
  });

  test('the key of another certificate, no PEM file, and no file', async () => {
    const [files, others] = [await authority.filesFor('n1'), await authority.filesFor('n2')];
    await expect(readIdentity({ ...files, key: others.key }, 'n1')).rejects.toThrow('tls.key: the file is not the key of the certificate');
    const text = join(folder, 'text.pem');
    await writeFile(text, 'no certificate');
    await expect(readIdentity({ ...files, authority: text }, 'n1')).rejects.toThrow('tls.authority: the file is not in PEM format');
    await expect(readIdentity({ ...files, certificate: join(folder, 'none') }, 'n1')).rejects.toThrow(
      'tls.certificate: the file cannot be read',
    );
  });
});

test('a key in the place of its path is not printed', async () => {
  const files = await authority.filesFor('n1');
  const reading = readIdentity({ ...files, key: await readFile(files.key, 'utf8') }, 'n1');
  await expect(reading).rejects.toThrow(/tls.key: the file must be given by its path, not by its contents$/);
});
