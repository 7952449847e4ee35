/**
 * The interface of the npm package `foundationdb` (2.x, josephg/node-foundationdb) as far as it is used here, and its loading. The package
 * is an optional peer dependency: its installation needs FoundationDB's client library, which most machines do not have.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { DatabaseError, databaseErrorCode, PortError } from '../core/ports.js';
import { messageOf } from '../core/values.js';

/** The package recognises selectors by `_isKeySelector`. */
export interface FdbKeySelector {
  readonly key: Buffer;
  readonly orEqual: boolean;
  readonly offset: number;
  readonly _isKeySelector: true;
}

export interface FdbWatch {
  readonly promise: Promise<boolean>;
  cancel(): void;
}

/** Versions are eight bytes, big-endian. Failures are an `FDBError` with FoundationDB's number as `code`. */
export interface FdbTransaction {
  setOption(option: number, value?: number): void;
  snapshot(): FdbTransaction;
  get(key: Buffer): Promise<Buffer | undefined>;
  /** Undefined for the empty key. */
  getKey(selector: FdbKeySelector): Promise<Buffer | undefined>;
  getRangeNative(
    begin: FdbKeySelector,
    end: FdbKeySelector,
    limit: number,
    targetBytes: number,
    mode: number,
    iteration: number,
    reverse: boolean,
  ): Promise<{ readonly results: readonly (readonly [Buffer, Buffer])[]; readonly more: boolean }>;
  set(key: Buffer, value: Buffer): void;
  clear(key: Buffer): void;
  clearRange(begin: Buffer, end: Buffer): void;
  atomicOpNative(operation: number, key: Buffer, operand: Buffer): void;
  watch(key: Buffer, options: { readonly throwAllErrors: true }): FdbWatch;
  addReadConflictRange(begin: Buffer, end: Buffer): void;
  addWriteConflictRange(begin: Buffer, end: Buffer): void;
  getApproximateSize(): Promise<number>;
  getEstimatedRangeSizeBytes(begin: Buffer, end: Buffer): Promise<number>;
  getRangeSplitPoints(begin: Buffer, end: Buffer, chunkBytes: number): Promise<readonly Buffer[]>;
  getReadVersion(): Promise<Buffer>;
  setReadVersion(version: Buffer): void;
  /** -1 for a transaction without writes. */
  getCommittedVersion(): Buffer;
  getVersionstamp(): { readonly promise: Promise<Buffer> };
  rawCommit(): Promise<void>;
  rawOnError(code: number): Promise<void>;
  rawReset(): void;
  rawCancel(): void;
}

export interface FdbDatabase {
  rawCreateTransaction(): FdbTransaction;
  close(): void;
}

export interface FdbModule {
  /**
   * May be called again only with the same version. `headerVersion` is the one that the client library must know. By default it is that of the
   * headers with which the package was compiled: 720 for 2.0.1. A client of 7.1 refuses it, and the process ends.
   */
  setAPIVersion(version: number, headerVersion?: number): void;
  open(clusterFile?: string): FdbDatabase;
}

const PACKAGE = 'foundationdb';
const DEFAULT_CLUSTER_FILES = ['/etc/foundationdb/fdb.cluster', '/usr/local/etc/foundationdb/fdb.cluster'];

/** Loads the package. Errors: PortError `unavailable`, with what to install. */
export async function loadFdbModule(load: (name: string) => Promise<unknown> = (name) => import(name)): Promise<FdbModule> {
  let loaded: unknown;
  try {
    loaded = await load(PACKAGE);
  } catch (error) {
    const reason = messageOf(error);
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    const missing = (code === 'ERR_MODULE_NOT_FOUND' || code === 'MODULE_NOT_FOUND') && reason.includes(`'${PACKAGE}'`);
    if (reason.includes('No native build was found'))
      throw new PortError(
        'unavailable',
        `the npm package ${PACKAGE} has no binary for this machine, and npm has not run the install script that builds one: run \`npm install-scripts approve ${PACKAGE}\`, then \`npm rebuild ${PACKAGE}\`. That needs a C++ compiler and FoundationDB's client library`,
      );
    throw new PortError(
      'unavailable',
      missing
        ? `the npm package ${PACKAGE} is not installed: install FoundationDB's client library (foundationdb-clients from its releases), then \`npm install ${PACKAGE}@2\`; or use the embedded store`
        : `the npm package ${PACKAGE} cannot be loaded: ${reason}; it needs FoundationDB's client library (libfdb_c, package foundationdb-clients) on this machine`,
    );
  }
  const module = hasFdbShape(loaded) ? loaded : (loaded as { readonly default?: unknown }).default;
  if (hasFdbShape(module)) return module;
  throw new PortError('unavailable', `the npm package ${PACKAGE} has no setAPIVersion and open: install version 2`);
}

function hasFdbShape(value: unknown): value is FdbModule {
  const shape = value as Partial<FdbModule> | null | undefined;
  return typeof shape?.setAPIVersion === 'function' && typeof shape.open === 'function';
}

/** Finds the cluster file: the given one, that of `FDB_CLUSTER_FILE`, or the system's. Throws 1515 when it does not exist. */
export function findClusterFile(
  given: string | undefined,
  environment: Readonly<Record<string, string | undefined>> = process.env,
  exists: (path: string) => boolean = existsSync,
): string {
  const named = given ?? environment['FDB_CLUSTER_FILE'];
  const found = named === undefined ? DEFAULT_CLUSTER_FILES.find(exists) : exists(named) ? named : undefined;
  if (found !== undefined) return found;
  throw new DatabaseError(
    databaseErrorCode.noClusterFile,
    named === undefined
      ? `no cluster file: set FDB_CLUSTER_FILE or the config's \`clusterFile\`, or install one at ${DEFAULT_CLUSTER_FILES[0]}`
      : `the cluster file ${named} does not exist; copy it from a machine of the cluster`,
  );
}

/** FoundationDB's own tools prefer a file in the working directory to the system's. Nodes never have, and must stay with their cluster. */
export function localClusterFileWarning(
  given: string | undefined,
  environment: Readonly<Record<string, string | undefined>> = process.env,
  exists: (path: string) => boolean = existsSync,
): string | undefined {
  if ((given ?? environment['FDB_CLUSTER_FILE']) !== undefined) return undefined;
  const local = resolve('fdb.cluster');
  if (!exists(local) || local === DEFAULT_CLUSTER_FILES.find(exists)) return undefined;
  return `this node ignores ${local}, which fdbcli would use in this directory; name the right file in database.clusterFile`;
}
