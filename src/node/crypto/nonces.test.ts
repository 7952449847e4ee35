/** OpenSSL accepts what is made from the seed, and equal seeds make equal bytes. */
import { expect, test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';
import { printed } from '../loader/fixtures/projects.js';

/** `made` puts bytes into the trace as the path of a failed call, so that the hashes of two runs differ if the bytes do. */
const TOOLS = `const crypto = require('crypto'); const { constants, subtle } = crypto; const data = Buffer.from('data');
  const made = (bytes) => (require('fs').existsSync('/' + crypto.createHash('sha1').update(Buffer.from(bytes)).digest('hex')), bytes);
  const codeOf = (work) => { try { work() } catch (error) { return error.code } };`;

const PROGRAMS: Readonly<Record<string, string>> = {
  'signatures of ECDSA and PSS': `const PSS = { padding: constants.RSA_PKCS1_PSS_PADDING };
    for (const [type, shape, ...all] of [['ec', { namedCurve: 'P-256' }, {}, { dsaEncoding: 'ieee-p1363' }], ['ec', { namedCurve: 'secp256k1' }, {}],
      ['rsa', { modulusLength: 1025 }, PSS], ['rsa', { modulusLength: 1024 }, { ...PSS, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }, { ...PSS, saltLength: 0 }, {}]]) {
      const { publicKey, privateKey } = crypto.generateKeyPairSync(type, shape);
      for (const options of all) {
        const key = { key: privateKey.export({ type: 'pkcs8', format: 'pem' }), ...options };
        const signatures = [crypto.sign('sha384', data, key), await require('util').promisify(crypto.sign)('sha384', data, key),
          Buffer.from(crypto.createSign('RSA-SHA384').update('da').update('7461', 'hex').sign(key, 'hex'), 'hex'), new crypto.Sign('sha384').end(data).sign(key)];
        console.log(signatures.map((one) => crypto.verify('sha384', data, { key: publicKey, ...options }, made(one))), signatures[0].equals(signatures[1]));
      }
    }`,
  'encryption with RSA': `const { publicKey, privateKey } = crypto.generateKeyPairSync('rsa', { modulusLength: 1024 });
    for (const options of [{}, { oaepHash: 'sha256', oaepLabel: data }]) {
      console.log(String(crypto.privateDecrypt({ key: privateKey, ...options }, made(crypto.publicEncrypt({ key: publicKey, ...options }, data)))));
    }
    const padded = crypto.privateDecrypt({ key: privateKey, padding: constants.RSA_NO_PADDING }, made(crypto.publicEncrypt({ key: publicKey, padding: constants.RSA_PKCS1_PADDING }, data)));
    console.log(padded[1], String(padded.subarray(padded.indexOf(0, 1) + 1)), codeOf(() => crypto.publicEncrypt(publicKey, Buffer.alloc(200))));`,
  'PSS and OAEP of Web Crypto': `const shape = { modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]), hash: 'SHA-256' };
    const [pss, oaep] = [{ name: 'RSA-PSS', saltLength: 20 }, { name: 'RSA-OAEP', label: data }];
    const signing = await subtle.generateKey({ ...pss, ...shape }, false, ['sign', 'verify']), hiding = await subtle.generateKey({ ...oaep, ...shape }, false, ['encrypt', 'decrypt']);
    console.log(await subtle.verify(pss, signing.publicKey, made(await subtle.sign(pss, signing.privateKey, data)), data));
    console.log(String(Buffer.from(await subtle.decrypt(oaep, hiding.privateKey, made(await subtle.encrypt(oaep, hiding.publicKey, data))))));
    const reused = Buffer.from(data), pending = [subtle.sign(pss, signing.privateKey, reused), subtle.encrypt({ ...oaep, label: reused }, hiding.publicKey, reused)];
    reused.fill(0);
    console.log(await subtle.verify(pss, signing.publicKey, await pending[0], data), String(Buffer.from(await subtle.decrypt(oaep, hiding.privateKey, await pending[1]))));
    await subtle.sign(pss, signing.publicKey, data).catch((error) => console.log(error.name));`,
  'key exchange': `for (const create of [() => crypto.createECDH('secp521r1'), () => crypto.createDiffieHellman(crypto.getDiffieHellman('modp14').getPrime())]) {
      const [a, b] = [create(), create()], [ofA, ofB] = [made(a.generateKeys()), b.generateKeys()];
      console.log(a.computeSecret(ofB).equals(b.computeSecret(ofA)), ofA.equals(ofB));
    }`,
  'wrong arguments for new keys':
    "console.log(codeOf(() => crypto.generateKeyPairSync('rsa', {})), codeOf(() => crypto.generateKeySync('aes', { length: 5 })), codeOf(() => crypto.generateKeySync('hmac', { length: 2 ** 31 })));",
};

test.each(Object.entries(PROGRAMS))('as in Node: %s', { tags: 'slow' }, (_name, program) =>
  expectAsInNode(`${TOOLS} (async () => { ${program} })()`),
);

test('a key of a named group is refused', async () => {
  const program = "console.log(codeOf(() => crypto.getDiffieHellman('modp14').generateKeys()));";
  expect(await printed({ 'main.cjs': TOOLS + program })).toEqual(['ERR_FEATURE_UNAVAILABLE_ON_PLATFORM']);
});

test('a signature that no seed can repeat is refused', async () => {
  const program = `
    const der = Buffer.concat([Buffer.from('30290201010418', 'hex'), Buffer.alloc(24, 1), Buffer.from('a00a06082a8648ce3d030101', 'hex')]);
    const key = { key: der, format: 'der', type: 'sec1' };
    console.log(codeOf(() => crypto.sign('sha256', data, key)), codeOf(() => crypto.createSign('sha256').sign(key)));`;
  expect(await printed({ 'main.cjs': TOOLS + program })).toEqual([
    'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM ERR_FEATURE_UNAVAILABLE_ON_PLATFORM',
  ]);
});
