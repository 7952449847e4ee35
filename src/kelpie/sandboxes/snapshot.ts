/**
 * Snapshots: the files of a sandbox with a header that says what they are. A node takes only what it can run. Whatever does not fit is refused with
 * its name and the reason.
 */
import { sha256 as sha256Of } from '@noble/hashes/sha2.js';
import type { Bytes, NodeId, SandboxHost } from '../../core/ports.js';
import { DamagedSnapshotError, KelpieError, type KelpieErrorCode } from '../values/errors.js';
import type { Json } from '../values/json.js';

/** They are stored in hexadecimal, and one transaction writes all of them. */
export const SNAPSHOT_BYTES_MAX = 4_000_000;
const VERSION = 1;

const KINDS = ['suspend', 'teleport', 'checkpoint'] as const;

/** Where it runs. `suspend`: on the node and architecture that made it. `teleport`: on that architecture. `checkpoint`: everywhere. */
export type SnapshotKind = (typeof KINDS)[number];

export type SnapshotHeader = {
  /** Version of this format. */
  readonly version: number;
  readonly kind: SnapshotKind;
  /** The node that made it; only for `suspend`. */
  readonly node?: NodeId;
  readonly architecture: string;
  readonly image: string;
  /** `major.minor.patch`. The last number may differ. */
  readonly imageVersion: string;
  readonly bytes: number;
  readonly sha256: string;
};

export interface Snapshot {
  readonly header: SnapshotHeader;
  readonly bytes: Bytes;
}

/** Where a snapshot is to run. */
export interface SnapshotTarget {
  readonly host: SandboxHost;
  readonly node: NodeId;
  /** Code of the error for a snapshot that is whole and does not fit here. */
  readonly code: KelpieErrorCode;
}

export const headerOf = (host: SandboxHost, kind: SnapshotKind, bytes: number, sha256: string): SnapshotHeader => ({
  version: VERSION,
  kind,
  architecture: host.architecture,
  image: host.image.name,
  imageVersion: host.image.version,
  bytes,
  sha256,
});

const series = (version: string): string => version.split('.').slice(0, 2).join('.');

/** Why a host cannot run this snapshot; undefined if it can. */
function misfit(snapshot: SnapshotHeader, { host: { architecture, image }, node }: SnapshotTarget): string | undefined {
  if (snapshot.bytes > SNAPSHOT_BYTES_MAX) return `it has ${snapshot.bytes} bytes, more than ${SNAPSHOT_BYTES_MAX}`;
  if (snapshot.image !== image.name) return `it belongs to image ${snapshot.image}, and the sandboxes here have ${image.name}`;
  if (series(snapshot.imageVersion) !== series(image.version)) {
    return `it belongs to version ${snapshot.imageVersion} of image ${image.name}, and the sandboxes here have ${image.version}`;
  }
  if (snapshot.kind !== 'checkpoint' && snapshot.architecture !== architecture) {
    return `it was made on ${snapshot.architecture}, and the sandboxes here run on ${architecture}`;
  }
  if (snapshot.kind === 'suspend' && snapshot.node !== node) return `it was suspended on node ${snapshot.node}`;
  return undefined;
}

const HEADER: { readonly [Field in Exclude<keyof SnapshotHeader, 'node'>]: 'string' | 'number' } = {
  version: 'number',
  kind: 'string',
  architecture: 'string',
  image: 'string',
  imageVersion: 'string',
  bytes: 'number',
  sha256: 'string',
};

export const damaged = (actor: string, why: string): KelpieError => new DamagedSnapshotError(`the snapshot of ${actor} is damaged: ${why}`);

/** Decodes the header of a snapshot that the target can run. Errors: `corrupted`, and the code of the target. */
export function acceptHeader(actor: string, value: unknown, target: SnapshotTarget): SnapshotHeader {
  const refused = (why: string): KelpieError =>
    new KelpieError(target.code, `node ${target.node} cannot run the snapshot of ${actor}: ${why}`);
  const fields = typeof value === 'object' && value !== null ? (value as Readonly<Record<string, Json>>) : {};
  const { version } = fields;
  // Another version may have other fields.
  if (typeof version === 'number' && version !== VERSION)
    throw refused(`its format has version ${version}, and this node reads version ${VERSION}`);
  for (const [field, type] of Object.entries(HEADER)) {
    if (typeof fields[field] !== type) throw damaged(actor, `its header has no ${field}`);
  }
  const header = fields as SnapshotHeader;
  if (!KINDS.includes(header.kind)) throw damaged(actor, `its header has the unknown kind ${header.kind}`);
  const why = misfit(header, target);
  if (why !== undefined) throw refused(why);
  return header;
}

/** Whether the bytes have this SHA-256. */
export const isIntact = (bytes: Bytes, digest: string): boolean => sha256Of(bytes).toHex() === digest;

/** Errors: `corrupted` unless the bytes are those that the header describes. */
export function checkBytes(actor: string, { header, bytes }: Snapshot): void {
  if (bytes.length < header.bytes) throw damaged(actor, `it is cut off after ${bytes.length} of ${header.bytes} bytes`);
  if (bytes.length > header.bytes || !isIntact(bytes, header.sha256))
    throw damaged(actor, `its bytes do not have the SHA-256 ${header.sha256}`);
}
