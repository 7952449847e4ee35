/** `dns` for simulated processes: the names and addresses of the hosts of a run. */
import type { RunningProcess } from '../../core/environment.js';
import { findHost, lookupFailure } from './sockets.js';
import { systemError } from '../system-error.js';

interface Found {
  readonly address: string;
  readonly family: 4;
}

interface LookupOptions {
  readonly all?: boolean;
}

type LookupCallback = (error: Error | null, address?: string | readonly Found[], family?: number) => void;

function look(process: RunningProcess, host: string, call: string): Found {
  const node = findHost(process, host);
  if (node === undefined) throw systemError('ENOTFOUND', call, host, { hostname: host });
  const failure = lookupFailure(process, host, call);
  if (failure !== undefined) throw failure;
  return { address: node === process.node && host !== node ? '127.0.0.1' : process.names.addressOf(node), family: 4 };
}

/** `dns.lookup(host[, options], callback)`. */
export function lookup(process: RunningProcess, args: readonly unknown[]): void {
  const callback = args.at(-1) as LookupCallback;
  const isAll = (args[1] as LookupOptions | undefined)?.all === true;
  process.ambient.after(0, () => {
    let found: Found;
    try {
      found = look(process, String(args[0]), 'getaddrinfo');
    } catch (error) {
      callback(error as Error);
      return;
    }
    if (isAll) callback(null, [found]);
    else callback(null, found.address, found.family);
  });
}

/** `dns.promises.lookup(host[, options])`. */
export async function lookupPromise(process: RunningProcess, args: readonly unknown[]): Promise<Found | readonly Found[]> {
  const found = look(process, String(args[0]), 'getaddrinfo');
  return (args[1] as LookupOptions | undefined)?.all === true ? [found] : found;
}

/** `dns.resolve4(host, callback)`. */
export function resolve(process: RunningProcess, args: readonly unknown[]): void {
  const callback = args.at(-1) as (error: Error | null, addresses?: readonly string[]) => void;
  process.ambient.after(0, () => {
    try {
      callback(null, [look(process, String(args[0]), 'queryA').address]);
    } catch (error) {
      callback(error as Error);
    }
  });
}

export const resolvePromise = async (process: RunningProcess, args: readonly unknown[]): Promise<readonly string[]> => [
  look(process, String(args[0]), 'queryA').address,
];
