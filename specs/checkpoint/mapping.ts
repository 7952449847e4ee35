/**
 * One instance for the checkpoints of each disk, from the first one until the disk is wiped or swapped. The model starts at the oldest
 * checkpoint that is kept, or at the state without any. Kelpie does not log the operations between checkpoints, so the steps for them are
 * hidden.
 */
import { DISK_TYPES, DiskTrust } from '../../src/kelpie/events/disk-trust.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import { type Projection, projectEvents, type BodyOf, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [...DISK_TYPES, 'checkpoint.damaged', 'checkpoint.restore', 'checkpoint.save'] as const;
type Type = (typeof EVENT_TYPES)[number];

const MISREADINGS: ReadonlySet<string> = new Set(['stale', 'misdirected']);

interface Disk {
  readonly instance: string;
  /** The highest number so far, -1 for none. */
  newest: number;
  /** The process has ended, and there was no checkpoint event since. */
  down: boolean;
  /** A read in this incarnation returned wrong data. */
  misread: boolean;
  /** The checkpoint that this incarnation restored, until it saves one. A node that cannot continue from it restores it again. */
  restored: number | undefined;
  /** Numbers that this incarnation has reported as damaged. */
  readonly damaged: Set<number>;
}

const publish = step('Publish');
/** The process may have died after publishing a checkpoint and before its event. */
const maybePublish: Observation = { key: 'maybe Publish', steps: [{ action: 'Publish' }], still: () => true };
const crash: Observation = { key: 'Crash', steps: [{ action: 'Crash' }], still: ({ phase }) => phase === 'Down' };
const restore = step('Restore');
const newestFound = stateIs('the newest checkpoint is restored', ({ whole, seq }) => whole === true || seq === 0);
const newestDamaged = stateIs('the newest checkpoint is damaged', ({ whole }) => whole === false);
const newestSkipped = stateIs(
  'the newest checkpoint is intact and not restored',
  ({ whole, seq, pos }) => whole === true && seq !== 0 && pos === 0,
);
/** Impossible in the correct model: the number of a visible checkpoint does not belong to its state. */
const inconsistent = (what: string): Observation => stateIs(what, ({ seq, data }) => seq !== data);
/** The disk is reliable, so the checkpoint was never complete. */
const incomplete = inconsistent('a visible checkpoint is incomplete');
const notNewer = inconsistent('the number belongs to an earlier checkpoint');
const damagedRestored = inconsistent('a damaged checkpoint is restored');

class Checkpoints implements Projection<Type> {
  readonly #instances: Instances;
  readonly #disks = new Map<string, Disk>();
  #made = 0;
  readonly #trust = new DiskTrust();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    const { node } = event;
    switch (body.type) {
      case 'disk':
        this.#trust.observe(event);
        if (body.operation === 'read' && MISREADINGS.has(body.outcome)) this.#disk(node).misread = true;
        if ((body.operation === 'wipe' || body.operation === 'swap') && typeof body['disk'] === 'string') this.#disks.delete(body['disk']);
        return;
      case 'checkpoint.damaged': {
        const disk = this.#disk(node);
        if (disk.misread) return this.#instances.leave(disk.instance, 'a read returned wrong data');
        disk.damaged.add(body.sequence);
        if (this.#trust.trusts(node)) this.#instances.see(disk.instance, incomplete);
        return;
      }
      case 'checkpoint.restore':
        return this.#restored(node, body.sequence);
      case 'checkpoint.save':
        return this.#saved(node, body.sequence);
      default:
    }
  }

  #disk(node: string): Disk {
    const found = this.#disks.get(node);
    if (found !== undefined) return found;
    this.#made += 1;
    const made: Disk = {
      instance: `${node}/${this.#made}`,
      newest: -1,
      down: false,
      misread: false,
      restored: undefined,
      damaged: new Set(),
    };
    this.#disks.set(node, made);
    return made;
  }

  processEnded(node: string): void {
    const disk = this.#disks.get(node);
    if (disk === undefined) return;
    if (!disk.down) this.#instances.see(disk.instance, maybePublish);
    this.#instances.see(disk.instance, crash);
    disk.down = true;
    disk.misread = false;
    disk.restored = undefined;
    disk.damaged.clear();
  }

  #saved(node: string, sequence: number): void {
    const disk = this.#disk(node);
    const { instance, newest } = disk;
    // A node that finds no checkpoint emits no event.
    if (disk.down && newest < 0) this.#instances.see(instance, restore);
    else if (disk.down && !this.#trust.trusts(node)) return this.#instances.leave(instance, 'the disk has lost every checkpoint');
    this.#instances.see(instance, publish);
    if (sequence <= newest) this.#instances.see(instance, notNewer);
    disk.newest = sequence;
    disk.down = false;
    disk.restored = undefined;
  }

  #restored(node: string, sequence: number): void {
    const disk = this.#disk(node);
    const { instance, newest, damaged } = disk;
    if (disk.restored === sequence) return;
    // The checkpoint was damaged between two attempts, so the node begins again, as after a crash.
    if (disk.restored !== undefined && damaged.has(disk.restored)) this.#instances.see(instance, crash);
    if (newest < 0 && !disk.down) {
      // An earlier incarnation published the checkpoint and died before its event.
      this.#instances.see(instance, publish);
      this.#instances.see(instance, crash);
    }
    this.#instances.see(instance, restore);
    if (damaged.has(sequence)) this.#instances.see(instance, damagedRestored);
    else if (sequence >= newest) this.#instances.see(instance, damaged.size === 0 ? newestFound : newestDamaged);
    else if (damaged.has(newest)) this.#instances.see(instance, newestDamaged);
    else if (!this.#trust.trusts(node)) this.#instances.leave(instance, 'the disk has lost the newest checkpoint');
    else this.#instances.see(instance, newestSkipped);
    disk.newest = Math.max(newest, sequence);
    disk.down = false;
    disk.restored = sequence;
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieCheckpoint',
  hidden: ['Operate', 'SaveStart', 'SaveFail', 'Prune', 'Damage', 'ReplayNext', 'Recovered'],
  ...projectEvents(EVENT_TYPES, (instances) => new Checkpoints(instances)),
};
