/** Reads the address of the Redis server, and masks its password for messages. */
import { UsageError } from '../../../src/core/usage-error.js';

export interface RedisAddress {
  readonly url: string;
  /** For messages: the password is masked. */
  readonly shown: string;
}

const FORM = 'redis://host:port, redis://user:password@host:port/database, or rediss:// for TLS';

/** Reads the value of `--queue`. Throws UsageError, which never contains a password. */
export function redisAddress(text: string): RedisAddress {
  // The message does not repeat an invalid address, because its password cannot be found and masked.
  if (!URL.canParse(text)) throw new UsageError(`--queue has no valid address; write ${FORM}`);
  const url = new URL(text);
  // A password with one of these characters ends the host early, and would be shown as a port and a database.
  if (`${url.pathname}${url.search}${url.hash}`.includes('@'))
    throw new UsageError("--queue has no valid address; in a password, write '/' as %2F, '?' as %3F and '#' as %23");
  const shown = masked(url);
  const wrong = whyWrong(url);
  if (wrong !== undefined) throw new UsageError(`--queue '${shown}' ${wrong}; write ${FORM}`);
  return { url: text, shown };
}

function whyWrong({ protocol, hostname, pathname, search, hash }: URL): string | undefined {
  if (protocol !== 'redis:' && protocol !== 'rediss:') return `begins with ${protocol}, which is not Redis`;
  if (hostname === '') return 'names no host';
  if (!/^\/?\d{0,4}$/.test(pathname)) return `has the database '${pathname.slice(1)}', and databases of Redis are numbers`;
  return search === '' && hash === '' ? undefined : `has a part after '${search === '' ? '#' : '?'}', which is not supported`;
}

function masked(url: URL): string {
  const shown = new URL(url);
  if (shown.password !== '') shown.password = '***';
  // For redis-cli, a single word before the @ is the password.
  else if (shown.username !== '') shown.username = '***';
  // They may contain a password too.
  return Object.assign(shown, { search: '', hash: '' }).href;
}

/** The name is part of each key in Redis. In a cluster, the part in braces decides on which node the keys are. */
const NAME = /^(?=.{1,100}$)(?:[\w.-]+|[\w.-]*\{[\w.-]+\}[\w.-]*)$/;

/** Throws UsageError. */
export function checkQueueName(name: string): void {
  if (!NAME.test(name)) throw new UsageError(`--queue-name '${name}' is not a valid name; use up to 100 letters, digits, '-', '_' and '.'`);
}
