/** The steps of KelpieWAL with their real ids, keys, payloads and results. There is one instance for the log of each node. */
import type { LoggedStep, ValueMapping, ValueSteps } from '../../src/core/mapping.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { DiskTrust } from '../../src/kelpie/events/disk-trust.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type BodyOf, call, Numbers, type Projection, projectEvents } from '../projection.js';
import { diskWitness, type LogChange, logChangesOf } from './disk-witness.js';

export const LOG_TYPES = [
  'disk',
  'wal.recover',
  'wal.append',
  'wal.apply',
  'wal.replay',
  'wal.replayed',
  'wal.end',
  'wal.cleanup',
  'journal.unusable',
  'peer.call',
] as const;
type Type = (typeof LOG_TYPES)[number];

export const LOST_DATA = 'the disk has lost durable data';

type NameOf = (key: string) => string;

const instanceOf = (node: NodeId): string => `the log of ${node}`;

/** The steps that a change of the disk stands for. Each has its alternatives. */
function diskSteps(
  [id, key, before, now, payload, result]: LogChange,
  numbers: Numbers,
  nameOf: NameOf,
): readonly (readonly LoggedStep[])[] {
  const step = (action: string, ...rest: readonly number[]): LoggedStep => call(action, nameOf(key), id, ...rest);
  if (now === null) return [[step('Cleanup'), step('Tear')]];
  const first = before === null ? [step('AppendEntry', numbers.of(payload)), step('Sync')] : before === 'pending' ? [] : [step('Unmark')];
  const mark = now === 'pending' ? [] : [step(now === 'complete' ? 'Complete' : 'Fail', numbers.of(result))];
  return [...first, ...mark].map((one) => [one]);
}

function nodeSteps(body: Exclude<BodyOf<Type>, { readonly type: 'disk' }>, numbers: Numbers, nameOf: NameOf): readonly LoggedStep[] {
  switch (body.type) {
    case 'wal.recover':
      // Only now has the disk shown all that the process before has written.
      return [call('Crash'), call('Restart'), call('Found', body.entries, body.pending, body.nextId)];
    case 'wal.append':
      return [call('Ack', nameOf(body.key), body.id, numbers.of(body.payload))];
    case 'wal.apply':
      return [call('Apply', nameOf(body.key), body.id, numbers.of(body.payload))];
    case 'wal.replay':
      return [call('Replay', nameOf(body.key), body.id)];
    case 'wal.replayed':
      return [call('Recovered')];
    case 'wal.end':
      return [call('MarkDurable', nameOf(body.key), body.id, body.status, numbers.of(body.result))];
    case 'wal.cleanup':
      return body.keys.map((key) => call('Cleaned', nameOf(key)));
    case 'journal.unusable':
      return body.what === 'journal' ? [call('Abandon')] : [];
    case 'peer.call':
      return [call('Send', nameOf(body.key))];
  }
}

class Logs implements Projection<Type> {
  readonly #steps: ValueSteps;
  readonly #disks = new DiskTrust();
  readonly #numbers = new Map<NodeId, Numbers>();
  /** By node and key. A step whose entry has ended is tried again without the log, which may remove that entry meanwhile. */
  readonly #removed = new Set<string>();

  constructor(steps: ValueSteps) {
    this.#steps = steps;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    if (body.type === 'disk') return this.#disks.observe(event);
    const instance = instanceOf(event.node);
    if (!this.#disks.trusts(event.node)) return this.#steps.leave(instance, LOST_DATA);
    if (body.type === 'wal.cleanup') for (const key of body.keys) this.#removed.add(`${event.node} ${key}`);
    if (body.type === 'peer.call' && this.#removed.has(`${event.node} ${body.key}`)) return;
    const numbers = this.#numbers.getOrInsertComputed(event.node, () => new Numbers());
    const nameOf: NameOf = (key) => this.#steps.key(instance, key);
    for (const alternatives of (logChangesOf(event) ?? []).flatMap((change) => diskSteps(change, numbers, nameOf)))
      this.#steps.take(instance, ...alternatives);
    for (const step of nodeSteps(body, numbers, nameOf)) this.#steps.take(instance, step);
  }

  processEnded(node: NodeId): void {
    if (this.#numbers.has(node)) this.#steps.take(instanceOf(node), call('Abandon'));
  }
}

export const withValues: ValueMapping<EventBody['type']> = {
  witness: diskWitness,
  testimony: 'log',
  ...projectEvents(LOG_TYPES, (steps: ValueSteps) => new Logs(steps)),
};
