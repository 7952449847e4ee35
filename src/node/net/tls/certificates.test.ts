/** Each program runs on real sockets with OpenSSL and in a simulation, and must see the same. */
import { once } from 'node:events';
import https from 'node:https';
import http from 'node:http';
import tls from 'node:tls';
import { generate } from 'selfsigned';
import { expect, test } from 'vitest';
import { runHere } from '../../../../runner/testing/run-here.js';
import { plainCase } from '../../../simulation-api/discovery.js';
import { testBothWays } from '../../fixtures/both-ways.js';
import { simulation } from '../../simulation.js';

const DAY = 86_400_000;
const AUTHORITY = [{ name: 'basicConstraints', cA: true }];
const leaf = (name, usage = { serverAuth: true, clientAuth: true }) => [
  { name: 'basicConstraints', cA: false },
  { name: 'extKeyUsage', ...usage },
  { name: 'subjectAltName', altNames: [{ type: 2, value: name }] },
];

async function issue(name, extensions, ca, dates = {}) {
  const made = await generate([{ name: 'commonName', value: name }], { keyType: 'ec', algorithm: 'sha256', extensions, ca, ...dates });
  return { key: made.private, cert: made.cert };
}

const root = await issue('root', AUTHORITY);
const stranger = await issue('stranger', AUTHORITY);
const impostor = await issue('root', AUTHORITY);
const middle = await issue('middle', AUTHORITY, root);
const good = await issue('localhost', leaf('localhost'), root);
const deep = await issue('localhost', leaf('localhost'), middle);
const own = await issue('localhost', leaf('localhost'));
const other = await issue('other', leaf('other'), root);
const forClients = await issue('localhost', leaf('localhost', { clientAuth: true }), root);
const underLeaf = await issue('localhost', leaf('localhost'), other);
const foreign = await issue('alice', leaf('alice'), stranger);
const expired = await issue('localhost', leaf('localhost'), root, {
  notBeforeDate: new Date(Date.now() - 9 * DAY),
  notAfterDate: new Date(Date.now() - 2 * DAY),
});
const chain = ({ key, cert }, ...issuers) => ({ key, cert: [cert, ...issuers.map((one) => one.cert)].join('\n') });

const viewOf = (socket) => [socket.authorized, socket.authorizationError, socket.getPeerCertificate().subject?.CN];

/** What the server has seen of a request, and what the client has seen of the server. */
const exchange = (serverOptions, clientOptions) => async () => {
  const requests = [];
  const server = https.createServer(serverOptions, ({ socket }, response) => response.end(String(requests.push(viewOf(socket)))));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const request = https.get({ host: '127.0.0.1', servername: 'localhost', port: server.address().port, agent: false, ...clientOptions });
  const seen = await once(request, 'response').then(
    ([response]) => viewOf(response.resume().socket),
    ({ code, message }) => (code?.startsWith('ERR_SSL') || code === 'ECONNRESET' ? code : [code, message.split(';')[0]]),
  );
  await once(server.close(), 'close');
  return { requests, seen };
};

/** The version, or the error, at each end of a handshake. */
const handshake = (serverOptions, clientOptions) => async () => {
  const server = tls.createServer(serverOptions);
  const atServer = new Promise((resolve) => {
    server.on('secureConnection', (socket) => resolve([socket.getProtocol(), socket.resume().end()][0]));
    server.on('tlsClientError', ({ code }) => resolve(code));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = tls.connect({ host: '127.0.0.1', servername: 'localhost', port: server.address().port, ...clientOptions });
  const atClient = await once(socket.resume(), 'secureConnect').then(
    () => socket.getProtocol(),
    ({ code }) => code,
  );
  const seen = [atClient, await atServer];
  await once(server.close(), 'close');
  return seen;
};

async function withDefaultAuthority() {
  const before = tls.getCACertificates();
  tls.setDefaultCACertificates([root.cert]);
  const seen = [tls.getCACertificates().length, await exchange(good, {})(), await exchange(own, {})()];
  tls.setDefaultCACertificates(before);
  return seen;
}

const trusting = { ca: root.cert };
const mutual = { ...good, ca: root.cert, requestCert: true };

testBothWays({
  'a certificate of the named authority': exchange(good, trusting),
  'another authority': exchange(good, { ca: stranger.cert }),
  'an authority with the same name and another key': exchange(good, { ca: impostor.cert }),
  'a self-signed certificate that is trusted': exchange(own, { ca: [stranger.cert, own.cert] }),
  'a self-signed certificate that is not': exchange(own, trusting),
  'a check with the default authorities': exchange(own, { rejectUnauthorized: true }),
  'a client that does not reject': exchange(own, { rejectUnauthorized: false }),
  'a chain with its intermediate': exchange(chain(deep, middle), trusting),
  'a chain without it': exchange(deep, trusting),
  'a chain that ends before a known root': exchange(chain(deep, middle), { ca: stranger.cert }),
  'a chain that ends in an unknown root': exchange(chain(deep, middle, root), { ca: stranger.cert }),
  'only the intermediate is trusted': exchange(deep, { ca: middle.cert }),
  'and a partial chain is allowed': exchange(deep, { ca: middle.cert, allowPartialTrustChain: true }),
  'an issuer that is no authority': exchange(chain(underLeaf, other), trusting),
  'another name': exchange(other, trusting),
  'a certificate for clients only': exchange(forClients, trusting),
  'an expired certificate': exchange(expired, trusting),
  'a pinned certificate': exchange(good, { ...trusting, checkServerIdentity: (_name, { subject }) => new Error(`not ${subject.CN}`) }),
  'a context in place of options': () => exchange(good, { secureContext: tls.createSecureContext({ ca: stranger.cert }) })(),
  'a certificate for each name': exchange({ ...other, SNICallback: (_name, use) => use(null, tls.createSecureContext(good)) }, trusting),
  'a client with a good certificate': exchange(mutual, { ...trusting, ...other }),
  'a client without one': exchange(mutual, trusting),
  'a client of another authority': exchange(mutual, { ...trusting, ...foreign }),
  'a server that only asks': exchange({ ...mutual, rejectUnauthorized: false }, { ...trusting, ...foreign }),
  'an older version': handshake(good, { ...trusting, maxVersion: 'TLSv1.2' }),
  'a version by its method': handshake({ ...good, secureProtocol: 'TLSv1_2_method' }, trusting),
  'no common version': handshake({ ...good, minVersion: 'TLSv1.3' }, { ...trusting, maxVersion: 'TLSv1.2' }),
  'a server whose client rejects it': handshake(expired, trusting),
  'a default authority': withDefaultAuthority,
  'and gets none': exchange({ ...mutual, rejectUnauthorized: false }, trusting),
});

async function caveatsOf(serve, options) {
  const scenario = simulation('certificates', { faults: 'none' }, async (sim) => {
    await sim.host('api.example.com', () => void serve((_request, response) => response.end()).listen(443)).listening();
    await once(https.get('https://api.example.com', options), 'response');
  });
  const { run } = await runHere(plainCase(scenario), { scenario, faults: [] });
  return [run.verdict, ...(run.caveats ?? []).map(({ id }) => id.split('/')[0])];
}

test('a fake under a public name is accepted, and the run says which check did not happen', async () => {
  expect(await caveatsOf(http.createServer, {})).toEqual(['pass']);
  expect(await caveatsOf(http.createServer, trusting)).toEqual(['pass', 'certificate']);
  expect(await caveatsOf((handle) => https.createServer(own, handle), {})).toEqual(['pass', 'untrusted-certificate']);
});
