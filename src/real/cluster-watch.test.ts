import { expect, test } from 'vitest';
import { DatabaseError, databaseErrorCode } from '../core/ports.js';
import { watchCluster } from './cluster-watch.js';

test('the log says once that the cluster does not answer, with its file, and once that it answers again', async () => {
  const lines: string[] = [];
  const timers: (() => void)[] = [];
  let reachable = true;
  const write = (level: string) => (fields: object, message?: string) => void lines.push(`${level} ${JSON.stringify(fields)} ${message}`);
  const watch = watchCluster({
    database: {
      transaction: ({ timeoutMicros }) => ({
        getReadVersion: async () => {
          expect(timeoutMicros).toBe(5_000_000);
          if (reachable) return 1;
          throw new DatabaseError(databaseErrorCode.transactionTimedOut, 'timed out');
        },
      }),
    },
    clock: {
      after: (_, callback) => {
        timers.push(callback);
        return { cancel: () => void timers.splice(0) };
      },
    },
    log: { warn: write('warn'), info: write('info') },
    clusterFile: '/etc/fdb.cluster',
  });
  const round = async (): Promise<void> => {
    timers.shift()?.();
    await new Promise((resolve) => setImmediate(resolve));
  };
  await round();
  expect(lines).toEqual([]);
  reachable = false;
  for (let i = 0; i < 3; i++) await round();
  expect(lines).toEqual([
    expect.stringMatching(/^warn .*the FoundationDB cluster of \/etc\/fdb\.cluster has not responded for 5 s; check/),
  ]);
  reachable = true;
  for (let i = 0; i < 3; i++) await round();
  expect(lines.slice(1)).toEqual(['info {"clusterFile":"/etc/fdb.cluster"} the FoundationDB cluster responds again']);
  await watch.close();
  expect(timers).toEqual([]);
});
