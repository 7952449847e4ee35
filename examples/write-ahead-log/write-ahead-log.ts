/** A write-ahead log with one line for each entry. Entries are numbered from 1. */
import type { HostContext } from 'kelpie-dst';
import { openJournal } from '../journal.js';

const BUG = process.env['BUG'] === '1';
const WORK_MS = 5;

export interface Log {
  /** How many entries the log had when it was opened. */
  readonly recovered: number;
  /** Resolves to the id of the entry, which then survives every crash. */
  append(key: string): Promise<number>;
}

export async function openLog(host: HostContext): Promise<Log> {
  const journal = await openJournal<string>(host.disk, 'log');
  let newest = journal.records.length;
  return {
    recovered: newest,
    async append(key) {
      await host.sleep(WORK_MS);
      const id = ++newest;
      const durable = journal.append(key);
      if (!BUG) await durable;
      return id;
    },
  };
}
