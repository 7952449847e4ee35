/** Copies the data of an account and puts it back, for `races`. The stores of fauxqs keep all of it in fields that are plain data. */
import type { Account } from './account.js';
import type { Published, Queue } from './fauxqs.js';

type Fields = Readonly<Record<string, unknown>>;

interface SavedQueue extends Pick<Queue, 'name' | 'url' | 'arn' | 'attributes'> {
  readonly fields: Fields;
  readonly sentIds: readonly (readonly [id: string, sent: unknown])[];
}

export interface SavedAccount {
  readonly s3: Fields;
  readonly sns: Fields;
  readonly queues: readonly SavedQueue[];
  readonly published: readonly Published[];
}

const isPlain = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

/** Bodies and dates are never changed, so copies share them. `structuredClone` would turn a Buffer into a Uint8Array. */
function copyOf<T>(value: T): T {
  if (value instanceof Map) return new Map(Array.from(value, ([key, item]) => [key, copyOf(item)])) as T;
  if (value instanceof Set) return new Set(value) as T;
  if (Array.isArray(value)) return value.map(copyOf) as T;
  return isPlain(value) ? (Object.fromEntries(Object.entries(value).map(([name, field]) => [name, copyOf(field)])) as T) : value;
}

const fieldsOf = (owner: object, isData: (value: unknown) => boolean): Fields =>
  copyOf(Object.fromEntries(Object.entries(owner).filter(([, value]) => isData(value))));

const isMap = (value: unknown): boolean => value instanceof Map;

function savedQueue(queue: Queue): SavedQueue {
  const { name, url, arn, attributes, deduplicationCache: cache } = queue;
  const fields = fieldsOf(queue, (value) => isMap(value) || Array.isArray(value) || typeof value === 'number');
  return { name, url, arn, attributes: { ...attributes }, fields, sentIds: Array.from(cache.keys(), (id) => [id, cache.get(id)]) };
}

export const saveAccount = ({ stores: { s3Store, snsStore, sqsStore }, published }: Account): SavedAccount => ({
  s3: fieldsOf(s3Store, isMap),
  sns: fieldsOf(snsStore, isMap),
  queues: Array.from(sqsStore.allQueues(), savedQueue),
  published: [...published],
});

export function restoreAccount(account: Account, { s3, sns, queues, published }: SavedAccount): void {
  const { s3Store, snsStore, sqsStore } = account.stores;
  Object.assign(s3Store, copyOf(s3));
  Object.assign(snsStore, copyOf(sns));
  sqsStore.purgeAll();
  for (const { name, url, arn, attributes, fields, sentIds } of queues) {
    const queue = Object.assign(sqsStore.createQueue(name, url, arn, attributes), copyOf(fields));
    for (const [id, sent] of sentIds) queue.deduplicationCache.set(id, sent);
  }
  account.published = [...published];
  account.changed();
}
