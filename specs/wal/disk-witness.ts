/** At each event of a write-ahead log, reads from the simulated disk how the durable log has changed since the event before. */
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { DurableFile, Witness } from '../../src/core/witness.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { parseSegment, textChecksum, type WalRecord, type WalStatus } from '../../src/kelpie/wal/segment-format.js';

/**
 * An entry, with its status before and now. Null means that the disk does not have it. `payload` and `result` are checksums, which a stored
 * trace may lack.
 */
export type LogChange = readonly [
  id: number,
  key: string,
  before: WalStatus | null,
  now: WalStatus | null,
  payload: number,
  result: number | null,
];

interface Entry {
  readonly id: number;
  readonly key: string;
  readonly payload: number;
  status: WalStatus;
  result: number | null;
}

/** A record with the checksum of its payload or result. */
type Summed = readonly [record: Exclude<WalRecord, { readonly record: 'segment' }>, checksum: number];

const SEGMENT = /(?:^|\/)wal\/\d+\.wal$/;

/** The whole batches of a segment. */
function recordsOf(file: DurableFile): readonly Summed[] {
  try {
    const records = parseSegment(file.path, file.read(), undefined, true).batches.flatMap((batch) => batch.records);
    return records
      .filter((one) => one.record !== 'segment')
      .map((one) => [one, textChecksum(one.record === 'entry' ? one.payload : one.result)]);
  } catch (error) {
    // Its entries are lost, which the spec forbids unless a fault has damaged the disk.
    if (error instanceof KelpieError) return [];
    throw error;
  }
}

class DurableLog {
  #segments = new Map<object, readonly Summed[]>();
  #entries = new Map<string, Entry>();

  changes(files: readonly DurableFile[]): readonly LogChange[] {
    const own = files.filter(({ path }) => SEGMENT.test(path)).sort((a, b) => (a.path < b.path ? -1 : 1));
    const known = this.#segments;
    if (own.length === known.size && own.every(({ revision }) => known.has(revision))) return [];
    this.#segments = new Map(own.map((file) => [file.revision, known.get(file.revision) ?? recordsOf(file)]));
    const before = this.#entries;
    const now = entriesOf([...this.#segments.values()].flat());
    this.#entries = now;
    const changes: LogChange[] = [];
    for (const [name, { id, key, status, payload }] of before) if (!now.has(name)) changes.push([id, key, status, null, payload, null]);
    for (const [name, { id, key, status, payload, result }] of now) {
      const former = before.get(name);
      if (former?.status !== status || former.result !== result) changes.push([id, key, former?.status ?? null, status, payload, result]);
    }
    return changes;
  }
}

/** A copy with another payload is another entry. */
function entriesOf(records: readonly Summed[]): Map<string, Entry> {
  const entries = new Map<string, Entry>();
  const byId = new Map<number, Entry>();
  for (const [record, checksum] of records) {
    if (record.record === 'entry') {
      const { id, key } = record;
      byId.set(
        id,
        entries.getOrInsertComputed(
          `${id} ${checksum} ${key}`,
          (): Entry => ({ id, key, payload: checksum, status: 'pending', result: null }),
        ),
      );
    } else Object.assign(byId.get(record.id) ?? {}, { status: record.status, result: checksum });
  }
  return entries;
}

export const diskWitness: Witness = () => {
  const logs = new Map<NodeId, DurableLog>();
  return {
    emitted: ({ node, body }, disk) =>
      body.type.startsWith('wal.') ? { log: logs.getOrInsertComputed(node, () => new DurableLog()).changes(disk()) } : undefined,
  };
};

/** Undefined in a trace without witnesses. */
export const logChangesOf = ({ details }: TraceEvent): readonly LogChange[] | undefined =>
  details?.['log'] as readonly LogChange[] | undefined;
