/**
 * What a program that runs as a process gets for a function that cannot be simulated: an error that it can catch, as on a platform without that
 * feature. Packages probe for optional features in this way. The run then has a caveat, since the program may have skipped something.
 */
import type { RunningProcess } from '../core/environment.js';
import { framesBelow } from '../sim/guard/gate.js';
import { authorOf, FRAMES_DEEP, PLATFORM, USER } from './call-sites.js';

const REMEDIES: readonly (readonly [api: RegExp, remedy: string])[] = [
  [
    /^child_process\./,
    "only programs of Node can be started, with fork, spawn, execFile or exec, and without a shell's syntax; replace the module that calls it with the option 'modules'",
  ],
  [/^the flag /, "leave it out of the option 'execArgv' or the arguments"],
  [/^a child process of another/, "leave out the options 'uid' and 'gid'"],
  [/^Worker\./, 'figures of the real engine differ between runs; leave the call out in tests'],
  [/^send of a socket/, 'let each worker of node:cluster listen on the port itself'],
  [/ in the option stdio$/, "use 'pipe', 'inherit' or 'ignore' for the three standard streams, and 'ipc' for messages"],
  [/^the signal /, 'pause the host with its handle instead'],
  [/^process\.kill/, 'send the signal to each process by its pid'],
  [/^Atomics\./, 'a simulated thread cannot block until another one has acted; use Atomics.waitAsync or a message'],
  [/^worker_threads\./, 'send messages through parentPort or a MessageChannel'],
  [/^SHARE_ENV /, "pass the variables in the option 'env', or start the program as a module, as in sim.host(name, './main.js')"],
  [/^a transfer of/, 'send its chunks as messages'],
  [/node:test$/, 'call node:assert directly in the program, and run the simulation from a test with check()'],
  [/^dgram\./, 'bind a port, and use unicast, or broadcast and multicast of IPv4 from any source'],
  [/^a subclass of /, 'keep an instance in a field instead'],
  [/^the FoundationDB /, 'leave it out in simulations'],
  [/^SQLite/, 'use the package node-sqlite3-wasm, whose files are on the simulated disk'],
  [/^the TLS context/, 'call tls.createSecureContext inside the host, or pass the certificates as options'],
  [/^the TLS option/, "use the options 'ca', 'cert' and 'key' of tls.connect and tls.createServer"],
  [/^net\./, 'use a port or a path, not a descriptor or a handle'],
  [/^the native addon/, "if it only computes, name its package in the option 'addons'; otherwise replace it with the option 'modules'"],
  [/^module\.register|^import of/, 'import files and packages directly; TypeScript needs no hook here'],
  [/^crypto\.\w+ with a URL/, 'read the file, and pass its content'],
  [/^crypto\.(?:set|secureHeap)|^v8\.|^vm\.|^util\./, 'it concerns the real process, which all hosts share; leave the call out in tests'],
  [/^tty\./, 'a simulated process has no terminal; use process.stdin and process.stdout'],
  [/^createSlidingWindow/, "use the option 'recordsPerChunk'"],
  [/^crypto\.[sS]ign/, 'no seed can repeat its nonce; sign with RSA, Ed25519, a NIST curve or secp256k1'],
  [
    /^(?:crypto|ECDH|DiffieHellman)/,
    "no seed can repeat it; make the key or number before the run, and pass it in the option 'files' or 'env'",
  ],
];
const OTHER_REMEDY = "replace the module that calls it with the option 'modules' of sim.host";

/** Empty unless a package makes the current call. */
function inPackage(): string {
  const author = framesBelow(inPackage, FRAMES_DEEP)
    .map(authorOf)
    .find((one) => one !== PLATFORM);
  return author === undefined || author === USER ? '' : ` in the package ${author}`;
}

export function refusalOf(process: RunningProcess, api: string): Error {
  const remedy = REMEDIES.find(([names]) => names.test(api))?.[1] ?? OTHER_REMEDY;
  process.caveat({
    id: `refused/${api}`,
    text: `A program used ${api}${inPackage()}, which cannot be simulated, and got an error. If it needs that: ${remedy}.`,
  });
  return Object.assign(new Error(process.refusal(process.platform.node, api, remedy)), {
    code: 'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM',
  });
}

export function refuse(process: RunningProcess, api: string): never {
  throw refusalOf(process, api);
}
