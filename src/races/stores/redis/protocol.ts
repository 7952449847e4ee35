/** The commands of a Redis client. */
import { CommandReader } from '../../../servers/redis/command-reader.js';
import type { Operation, Protocol, Verb } from '../../../wire/protocol.js';
import { patternOf } from '../../sources.js';

export const REDIS = 'Redis';

const PREPARATION = /^(?:hello|info|client|auth|select|ping|p?subscribe|script|quit|config)$/;
const READ =
  /^(?:[mh]?get|hgetall|hmget|h?exists|p?ttl|type|keys|[hsz]?scan|[hlx]len|strlen|[lxz](?:rev)?range\w*|lindex|smembers|sm?ismember|[sz](?:inter|union|diff)|pfcount|xread|hkeys|hvals|z(?:rev)?rank|[sz]card|zscore|zcount|(?:un)?watch|multi)$/;
const ONLY_KEYS = /^(?:mget|del|unlink|exists|watch|rename\w*|b?rpoplpush|s(?:inter|union|diff)(?:store)?|pf(?:count|merge))$/;
const TWO_KEYS = /^(?:b?lmove|smove|copy|zrangestore)$/;
/** Commands that reply with 0 or nil only if they have changed nothing. */
const CONDITIONAL = /^(?:set|[hm]?setnx|sadd|[slz]rem|h?del|unlink|getdel|[lrs]pop|[ls]move) /;
const DECLINED = /^(?::0|\$-1|_)$/;
/** PROTO_IOBUF_LEN: what Redis reads from one client before it turns to the next. */
const READ_BYTES = 16 * 1024;

function keysOf(command: string, args: readonly string[]): readonly string[] {
  const counted = (at: number): readonly string[] => args.slice(at + 1, at + 1 + Number(args[at]));
  if (command.startsWith('eval')) return counted(1);
  if (command.startsWith('mset')) return args.filter((_, at) => at % 2 === 0);
  if (/^z(?:inter|union|diff)store$/.test(command)) return [...args.slice(0, 1), ...counted(1)];
  if (/^z(?:inter|union|diff)$/.test(command)) return counted(0);
  if (command.startsWith('xread')) {
    const streamsAndIds = args.slice(args.findIndex((one) => one.toLowerCase() === 'streams') + 1);
    return streamsAndIds.slice(0, streamsAndIds.length / 2);
  }
  return ONLY_KEYS.test(command) ? args : args.slice(0, TWO_KEYS.test(command) ? 2 : 1);
}

function verbOf(command: string): Verb {
  if (PREPARATION.test(command)) return 'none';
  if (READ.test(command)) return 'read';
  if (/^(?:h?del|unlink|getdel)$/.test(command)) return 'delete';
  return /^p?expire/.test(command) ? 'expire' : 'update';
}

/** Reads that trials treat as writes, since apps seldom send them. */
const RARE_READ =
  /^(?:dbsize|\w+_ro|xpending|xinfo|getrange|getbit|bitcount|hstrlen|lpos|zmscore|zlexcount|p?expiretime|time|geo(?:pos|dist|search))$/;

export function writesInRedis(name: string): boolean {
  const command = name.toLowerCase();
  return !RARE_READ.test(command) && !['none', 'read'].includes(verbOf(command));
}

function operationOf([name = '', ...args]: readonly string[]): Operation {
  const command = name.toLowerCase();
  const verb = verbOf(command);
  const isStep = verb !== 'none';
  const keys = isStep ? keysOf(command, args).map((key) => Buffer.from(key, 'latin1').toString()) : [];
  // A client sends a script once, and then its hash.
  const signature = [command.replace(/^evalsha/, 'eval'), ...keys.map(patternOf)].join(' ');
  const isWrite = isStep && verb !== 'read';
  return { protocol: REDIS, text: signature, signature, verb, keys, isWrite, isStep, leavesNoState: command === 'publish' };
}

export const redisProtocol: Protocol = () => {
  const reader = new CommandReader();
  let isInMulti = false;
  let last = '';
  return {
    sent(bytes) {
      const operations: Operation[] = [];
      let offset = 0;
      for (const words of reader.read(bytes)) {
        const operation = operationOf(words);
        const follows = operation.isStep && !isInMulti && operations.some(({ isStep }) => isStep);
        operations.push(follows ? { ...operation, pipelined: { offset, isLong: bytes.length > READ_BYTES } } : operation);
        last = operation.signature;
        isInMulti = last === 'multi' || (isInMulti && last !== 'exec' && last !== 'discard');
        offset = bytes.length - reader.unread;
      }
      return operations;
    },
    received: (bytes) => CONDITIONAL.test(last) && DECLINED.test(bytes.toString('latin1', 0, bytes.indexOf('\r'))),
  };
};
