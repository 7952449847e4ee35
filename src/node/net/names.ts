/**
 * `dns` for simulated processes: the names and addresses of the hosts of a run. Node's own functions check the arguments and make the errors, and
 * only their calls of the system's resolver are replaced.
 */
import { AsyncResource } from 'node:async_hooks';
import dns from 'node:dns';
import net from 'node:net';
import type { Call } from '../../core/ambient.js';
import type { RunningProcess } from '../../core/environment.js';
import { through, unguarded } from '../../sim/guard/gate.js';
import { canonical, isLoopback, isWildcard, MAPPED } from './addresses.js';
import { binding, errorNumber } from './internals.js';
import { type DNS_HINTS, translateFlags } from '../linux/constants.js';

const TTL_SECONDS = 30;
const LOCALHOST = /^(?:.+\.)?localhost\.?$/i;
/** The resolver of Docker. */
const SERVERS: readonly (readonly [address: string, port: number])[] = [['127.0.0.11', 53]];
const SERVICES: Readonly<Record<number, string>> = {
  22: 'ssh',
  25: 'smtp',
  53: 'domain',
  80: 'http',
  443: 'https',
  5432: 'postgresql',
  6379: 'redis',
};
/** A `mongodb+srv://` URL asks for this record. */
const MONGODB_SRV = /^_mongodb\._tcp\.(.+)$/i;
const MONGODB_PORT = 27017;
const RECORDS = ['A', 'Aaaa', 'Any', 'Caa', 'Cname', 'Mx', 'Naptr', 'Ns', 'Ptr', 'Soa', 'Srv', 'Tlsa', 'Txt'] as const;

/** Node's object for one request to the resolver. It takes an error, or 0 and the results. */
interface Request {
  oncomplete(...outcome: readonly unknown[]): void;
}

type Outcome = readonly [error: number | string, ...results: unknown[]];
type Callback = (error: Error | null, ...results: never[]) => void;

/** Returns 0, with which Node's native functions say that they have started. */
function respond(process: RunningProcess, request: Request, outcome: () => Outcome): 0 {
  const context = new AsyncResource('SimulatedLookup');
  process.ambient.after(0, () => context.runInAsyncScope(() => request.oncomplete(...outcome())), 'pool');
  return 0;
}

/** The IPv4 address of a name, or why there is none. A host's own name needs no DNS server, so no fault hits it. */
function find(process: RunningProcess, name: string): { readonly address: string } | 'unknown' | 'failed' {
  if (LOCALHOST.test(name)) return { address: '127.0.0.1' };
  const node = process.names.find(name);
  if (node === undefined) {
    process.names.missed(name);
    return 'unknown';
  }
  return node !== process.node && process.lookupFails(node) ? 'failed' : { address: process.names.addressOf(node) };
}

const visibleHints = (): Readonly<Record<keyof typeof DNS_HINTS, number>> => ({
  ADDRCONFIG: dns.ADDRCONFIG,
  ALL: dns.ALL,
  V4MAPPED: dns.V4MAPPED,
});
const REAL_HINTS = visibleHints();

/** A program has the values of Linux, and Node accepts only those of the real platform. */
function withRealHints(options: unknown): unknown {
  const hints = (options as dns.LookupOptions | undefined)?.hints;
  if (typeof hints !== 'number' || dns.V4MAPPED === REAL_HINTS.V4MAPPED) return options;
  return { ...(options as object), hints: translateFlags(hints, visibleHints(), REAL_HINTS) };
}

function addressInfo(process: RunningProcess, name: string, family: number, hints: number): Outcome {
  const found = find(process, name);
  if (typeof found === 'string') return [errorNumber(found === 'failed' ? 'EAI_AGAIN' : 'EAI_NONAME')];
  if (family !== 6) return [0, [found.address]];
  if (isLoopback(found.address)) return [0, ['::1']];
  return (hints & REAL_HINTS.V4MAPPED) === 0 ? [errorNumber('EAI_NONAME')] : [0, [MAPPED + found.address]];
}

const nameAt = (process: RunningProcess, given: string): string | undefined => {
  const address = canonical(given);
  return isLoopback(address) || isWildcard(address) ? 'localhost' : process.names.find(address);
};

/** Runs a function of `dns` while the native function that it calls is replaced. */
function withNative(name: 'getaddrinfo' | 'getnameinfo', replacement: unknown, { original, receiver, args }: Call): unknown {
  const cares = binding<Record<string, unknown>>('cares_wrap');
  const native = cares[name];
  cares[name] = replacement;
  try {
    return through(original, receiver, args, undefined);
  } finally {
    cares[name] = native;
  }
}

/** Replaces the c-ares channel of a `Resolver`. Hosts have addresses, and the SRV record by which MongoDB's clients find them. */
class Channel {
  readonly #process: RunningProcess;
  readonly #waiting = new Set<Request>();
  readonly #cancelled = new Set<Request>();
  #servers = SERVERS;

  constructor(process: RunningProcess) {
    this.#process = process;
    for (const record of RECORDS) {
      Reflect.set(this, `query${record}`, (request: Request, name: string) => this.#ask(request, () => this.#records(record, name)));
    }
  }

  getHostByAddr(request: Request, address: string): number {
    if (net.isIP(address) === 0) return errorNumber('EINVAL');
    const name = nameAt(this.#process, address);
    return this.#ask(request, () => (name === undefined ? ['ENOTFOUND'] : [0, [name]]));
  }

  getServers(): unknown {
    return this.#servers.map((server) => [...server]);
  }

  /** Every server gives the same responses. */
  setServers(servers: readonly (readonly [family: number, address: string, port: number])[]): number {
    this.#servers = servers.map(([, address, port]) => [canonical(address), port]);
    return 0;
  }

  /** No query leaves the host, so the addresses are only checked. */
  setLocalAddress(first: string, second?: string): void {
    const families = [first, ...(second === undefined ? [] : [second])].map((address) => net.isIP(address));
    if (!families.includes(0) && families[0] !== families[1]) return;
    throw Object.assign(new TypeError('setLocalAddress takes at most one address of IPv4 and one of IPv6'), {
      code: 'ERR_INVALID_ARG_VALUE',
    });
  }

  cancel(): void {
    for (const request of this.#waiting) this.#cancelled.add(request);
  }

  #ask(request: Request, outcome: () => Outcome): number {
    this.#waiting.add(request);
    return respond(this.#process, request, () => {
      this.#waiting.delete(request);
      return this.#cancelled.delete(request) ? ['ECANCELLED'] : outcome();
    });
  }

  #records(record: (typeof RECORDS)[number], name: string): Outcome {
    const target = record === 'Srv' ? MONGODB_SRV.exec(name)?.[1] : undefined;
    const found = find(this.#process, target ?? name);
    if (typeof found === 'string') return [found === 'failed' ? 'ETIMEOUT' : 'ENOTFOUND'];
    if (target !== undefined) return [0, [{ name: target, port: MONGODB_PORT, priority: 0, weight: 0, type: 'SRV' }]];
    if (record === 'A') return [0, [found.address], [TTL_SECONDS]];
    return record === 'Any' ? [0, [{ address: found.address, ttl: TTL_SECONDS, type: 'A' }]] : ['ENODATA'];
  }
}

/** Like the functions of `dns.promises`, throws at once for a wrong argument. */
function promised(start: (callback: Callback) => void, result: (...results: never[]) => unknown): Promise<unknown> {
  let settle: Callback = () => undefined;
  const promise = new Promise((resolve, reject) => {
    settle = (error, ...results) => (error === null ? resolve(result(...results)) : reject(error));
  });
  start(settle);
  return promise;
}

/** The module `dns` of one process. */
export class Dns {
  readonly #process: RunningProcess;
  /** Node's own default resolver belongs to the whole thread. */
  #channel: Channel | undefined;
  #order: unknown = 'verbatim';

  constructor(process: RunningProcess) {
    this.#process = process;
  }

  /** Serves a function of `dns` or of `dns.promises`. */
  call(name: string, isPromised: boolean, call: Call): unknown {
    const process = this.#process;
    const { original, receiver, args, newTarget } = call;
    switch (name) {
      case 'lookup': {
        const found = (address: unknown, family: number): unknown => (Array.isArray(address) ? address : { address, family });
        if (isPromised) return promised((done) => void Reflect.apply(dns.lookup, dns, [args[0], args[1], done]), found);
        const native = (request: Request, host: string, family: number, hints: number): number =>
          respond(process, request, () => addressInfo(process, host, family, hints));
        return withNative('getaddrinfo', native, { ...call, args: args.map(withRealHints) });
      }
      case 'lookupService': {
        const found = (hostname: string, service: string): unknown => ({ hostname, service });
        // The original has its own message for missing arguments.
        if (isPromised && args.length !== 2) return through(original, receiver, args, undefined);
        if (isPromised) return promised((done) => void Reflect.apply(dns.lookupService, dns, [...args, done]), found);
        const native = (request: Request, address: string, port: number): number => {
          const host = nameAt(process, address);
          return respond(process, request, () =>
            host === undefined ? [errorNumber('EAI_NONAME')] : [0, host, SERVICES[port] ?? String(port)],
          );
        };
        return withNative('getnameinfo', native, call);
      }
      case 'Resolver':
        return Object.assign(through(original, receiver, args, newTarget) as object, { _handle: new Channel(process) });
      case 'getDefaultResultOrder':
        return this.#order;
      case 'setDefaultResultOrder':
        return this.#setOrder(call);
      default: {
        const resolver = Object.create((isPromised ? dns.promises : dns).Resolver.prototype) as Record<string, unknown>;
        this.#channel ??= new Channel(process);
        resolver['_handle'] = this.#channel;
        return Reflect.apply(resolver[name] as () => unknown, resolver, args);
      }
    }
  }

  /** A name has one address, so the order changes no result. */
  #setOrder({ original, args }: Call): void {
    unguarded(() => {
      const threads = dns.getDefaultResultOrder();
      original(...args);
      original(threads);
    });
    [this.#order] = args;
  }
}
