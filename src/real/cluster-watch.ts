/** Logs when a FoundationDB cluster stops answering, and when it answers again. Its client waits without a word. */
import type { Logger } from 'pino';
import type { Clock, Micros, Timer, Transaction, TransactionOptions } from '../core/ports.js';

export interface ClusterWatchOptions {
  readonly database: { transaction(options: TransactionOptions): Pick<Transaction, 'getReadVersion'> };
  readonly clock: Pick<Clock, 'after'>;
  readonly log: Pick<Logger, 'warn' | 'info'>;
  /** For the log. */
  readonly clusterFile: string;
}

/** The cluster counts as unreachable after this time without an answer. */
const ANSWER_MICROS_MAX: Micros = 5_000_000;
const PAUSE_MICROS: Micros = 5_000_000;

/** Asks for a read version again and again, until it is closed. */
export function watchCluster({ database, clock, log, clusterFile }: ClusterWatchOptions): { close(): Promise<void> } {
  let [closed, silent] = [false, false];
  let pause: Timer | undefined;
  const report = (error: unknown): void => {
    if (closed || silent === (error !== undefined)) return;
    silent = error !== undefined;
    if (!silent) {
      log.info({ clusterFile }, 'the FoundationDB cluster responds again');
      return;
    }
    log.warn(
      { clusterFile, err: error },
      `the FoundationDB cluster of ${clusterFile} has not responded for ${ANSWER_MICROS_MAX / 1_000_000} s; check that the file is that of the cluster, and that its coordinators run and can be reached`,
    );
  };
  const ask = async (): Promise<void> => {
    try {
      await database.transaction({ timeoutMicros: ANSWER_MICROS_MAX }).getReadVersion();
      report(undefined);
    } catch (error) {
      report(error);
    }
    if (!closed) pause = clock.after(PAUSE_MICROS, () => void ask());
  };
  void ask();
  return {
    close: async () => {
      closed = true;
      pause?.cancel();
    },
  };
}
