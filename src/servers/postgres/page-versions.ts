/**
 * The version of each page of a table: its LSN, the position in the write-ahead log of the page's last change. Offsets are those of
 * `PageHeaderData` and `ControlFileData` in PostgreSQL's sources.
 */
import { DATA_DIRECTORY, type Machine } from './engine/machine.js';

const PAGE_BYTES = 8_192;
const CHECKPOINT_AT = 32;

const viewOf = ({ files }: Machine, path: string): DataView => {
  const bytes = files.content(`${DATA_DIRECTORY}/${path}`) ?? new Uint8Array();
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
};

/** Every later change gets a higher LSN. */
export const lsnOfCheckpoint = (machine: Machine): number => Number(viewOf(machine, 'global/pg_control').getBigUint64(CHECKPOINT_AT, true));

/** As of the last checkpoint. @param path as `pg_relation_filepath` returns it */
export function lsnsOfPages(machine: Machine, path: string): readonly number[] {
  const view = viewOf(machine, path);
  const lsnAt = (at: number): number => view.getUint32(at, true) * 2 ** 32 + view.getUint32(at + 4, true);
  return Array.from({ length: view.byteLength / PAGE_BYTES }, (_, page) => lsnAt(page * PAGE_BYTES));
}

export interface PageVersions {
  /** Equal for servers whose data has begun with the same schema. */
  readonly origin: string;
  /** A page with a higher LSN has changed in this run. */
  readonly startLsn: number;
  lsnsOf(path: string): readonly number[];
}
