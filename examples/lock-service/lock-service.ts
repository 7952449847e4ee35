/** A service that grants one lock for a limited time, each time with a higher fencing token. */
import type { HostContext } from 'kelpie-dst';
import { openJournal } from '../journal.js';

const BUG = process.env['BUG'] === '1';
const LEASE_MS = 50;

export async function lockService(host: HostContext): Promise<void> {
  const journal = await openJournal<number>(host.disk, 'tokens');
  let newest = BUG ? 0 : (journal.records.at(-1) ?? 0);
  // A holder from before a restart may still have the lock.
  let free = host.sleep(LEASE_MS);
  host.handle(() => {
    const granted = free.then(async () => {
      await journal.append(++newest);
      return newest;
    });
    free = granted.then(() => host.sleep(LEASE_MS));
    return granted;
  });
}

/** Waits for the lock, and resolves to its token. */
export async function acquire(host: HostContext): Promise<number> {
  for (;;) {
    try {
      return Number(await host.request('locks', 'acquire', { timeoutMs: 1_000 }));
    } catch {
      await host.sleep(LEASE_MS);
    }
  }
}
