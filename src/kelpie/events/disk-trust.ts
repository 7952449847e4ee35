/**
 * Decides from a trace which disks can be trusted to have kept what programs stored. A disk that was wiped or swapped, has rotted, or has
 * reported success for what it did not do is not trusted again in the run. Programs must notice damage, but they cannot restore lost data.
 */
import type { TraceEvent, WorldEvent } from '../../core/trace.js';

export const DISK_TYPES = ['disk'] as const satisfies readonly WorldEvent['type'][];

/** Outcomes that the program does not see: a write that went nowhere or to a wrong place, a read of such data, and damage at rest. */
const LIES = new Set(['phantom', 'stale', 'misdirected', 'damaged']);

export class DiskTrust {
  readonly #liars = new Set<string>();

  observe(event: TraceEvent): void {
    const body = event.body as WorldEvent;
    if (body.type !== 'disk' || !LIES.has(body.outcome)) return;
    for (const disk of [event.node, body['disk'], body['with']]) if (typeof disk === 'string' && disk !== '') this.#liars.add(disk);
  }

  trusts(node: string): boolean {
    return !this.#liars.has(node);
  }
}
