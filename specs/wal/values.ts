/** The steps of KelpieWAL with their real ids and keys. There is one instance for the log of each node. */
import type { LoggedStep, ValueMapping, ValueSteps } from '../../src/core/mapping.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { DiskTrust } from '../../src/kelpie/events/disk-trust.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type BodyOf, call, type Projection, projectEvents } from '../projection.js';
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

const instanceOf = (node: NodeId): string => `the log of ${node}`;

/** The steps that a change of the disk stands for. Each has its alternatives. */
function diskSteps([id, key, before, now]: LogChange): readonly (readonly LoggedStep[])[] {
  const step = (action: string): LoggedStep => call(action, key, id);
  if (now === null) return [[step('Cleanup'), step('Tear')]];
  const first = before === null ? ['AppendEntry', 'Sync'] : before === 'pending' ? [] : ['Unmark'];
  const mark = now === 'pending' ? [] : [now === 'complete' ? 'Complete' : 'Fail'];
  return [...first, ...mark].map((action) => [step(action)]);
}

function nodeSteps(body: Exclude<BodyOf<Type>, { readonly type: 'disk' }>): readonly LoggedStep[] {
  switch (body.type) {
    case 'wal.recover':
      // Only now has the disk shown all that the process before has written.
      return [call('Crash'), call('Restart'), call('Found', body.entries, body.pending, body.nextId)];
    case 'wal.append':
      return [call('Ack', body.key, body.id)];
    case 'wal.apply':
      return [call('Apply', body.key, body.id)];
    case 'wal.replay':
      return [call('Replay', body.key, body.id)];
    case 'wal.replayed':
      return [call('Recovered')];
    case 'wal.end':
      return [call('MarkDurable', body.key, body.id, body.status)];
    case 'wal.cleanup':
      return body.keys.map((key) => call('Cleaned', key));
    case 'journal.unusable':
      return body.what === 'journal' ? [call('Abandon')] : [];
    case 'peer.call':
      return [call('Send', body.key)];
  }
}

class Logs implements Projection<Type> {
  readonly #steps: ValueSteps;
  readonly #disks = new DiskTrust();
  readonly #nodes = new Set<NodeId>();

  constructor(steps: ValueSteps) {
    this.#steps = steps;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    if (body.type === 'disk') return this.#disks.observe(event);
    const instance = instanceOf(event.node);
    if (!this.#disks.trusts(event.node)) return this.#steps.leave(instance, LOST_DATA);
    this.#nodes.add(event.node);
    for (const alternatives of (logChangesOf(event) ?? []).flatMap(diskSteps)) this.#steps.take(instance, ...alternatives);
    for (const step of nodeSteps(body)) this.#steps.take(instance, step);
  }

  processEnded(node: NodeId): void {
    if (this.#nodes.has(node)) this.#steps.take(instanceOf(node), call('Abandon'));
  }
}

export const withValues: ValueMapping<EventBody['type']> = {
  witness: diskWitness,
  testimony: 'log',
  ...projectEvents(LOG_TYPES, (steps: ValueSteps) => new Logs(steps)),
};
