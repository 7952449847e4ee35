/** The stores as a rule gets them. A rule that wrote to one would change the trials that it checks. */
import { UsageError } from '../../core/usage-error.js';
import { sqlOperation } from '../../wire/sql.js';
import { writesInRedis } from '../stores/redis/protocol.js';
import type { RaceRule, RaceStore } from './rule.js';

type Stores = Readonly<Record<string, RaceStore>>;
type Method = (first: unknown, ...rest: readonly unknown[]) => unknown;

const METHODS = ['query', 'command', 'find'] as const;
const WRITES_IN_MONGODB = /^(?:insert|update|delete|findAndModify|bulkWrite|create\w*|drop\w*|renameCollection)$/i;
const WRITING_STAGE = /\{"\$(?:out|merge)":/;

function isWrite(method: (typeof METHODS)[number], first: unknown): boolean {
  if (method === 'find') return false;
  if (typeof first !== 'string')
    return WRITES_IN_MONGODB.test(Object.keys(first ?? {})[0] ?? '') || WRITING_STAGE.test(JSON.stringify(first ?? {}));
  if (method === 'command') return writesInRedis(first);
  const { isWrite: changesRows, changesSchema } = sqlOperation('SQL', first);
  return changesRows || changesSchema === true;
}

/** @param onUse called with the name of each host that the rule reads */
export function readOnly(hosts: Readonly<Record<string, object>>, onUse: (host: string) => void): Stores {
  const storeOf = (name: string, host: Partial<Record<(typeof METHODS)[number], Method>>): RaceStore => {
    const methods = METHODS.filter((method) => method in host).map((method): [string, Method] => [
      method,
      (first, ...rest) => {
        if (isWrite(method, first)) throw new UsageError(`a rule may only read, and this would change ${name}: ${JSON.stringify(first)}`);
        onUse(name);
        return host[method]?.(first, ...rest);
      },
    ]);
    return Object.fromEntries(methods) as unknown as RaceStore;
  };
  return Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, storeOf(name, host)]));
}

/** Throws UsageError unless one SQL server is meant. */
export function rowsOfQuery(sql: string, { host }: RaceRule, stores: Stores): readonly unknown[] {
  const servers = Object.keys(stores).filter((name) => 'query' in (stores[name] as object));
  if (servers.length === 0) throw new UsageError("a query needs postgres() or mysql() in 'hosts'; for other stores, write a function");
  const name = host ?? (servers.length === 1 ? servers[0] : undefined);
  if (name === undefined || !servers.includes(name)) throw new UsageError(`set its 'host' to one of ${servers.join(', ')}`);
  // Only the rows of the last statement would count, and a comment or a SET never has any.
  const { statements, isStep, transaction, text } = sqlOperation('SQL', sql);
  if (statements !== undefined || !isStep || transaction !== undefined || !/\b(?:select|table|values)\b/i.test(text))
    throw new UsageError('a query must be one SELECT; make a rule of each');
  return (stores[name] as RaceStore).query(sql);
}
