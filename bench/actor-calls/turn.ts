/** One turn of `main.ts`: prints the operations per second of each kind of work, for the release in the directory of its argument. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Kelpie from '../../runner/entries/kelpie.js';

const CALLERS = 32;
const WARM_UP_MILLIS = 500;
const MEASURED_MILLIS = 1_500;

const entry = pathToFileURL(join(process.argv[2] ?? '', 'dist/runner/entries/kelpie.js'));
const { defineActor, startNode } = (await import(entry.href)) as typeof Kelpie;

/** By actor: ends the wait for its reminder. */
const fired = new Map<string, () => void>();

const Account = defineActor({
  name: 'account',
  state: () => 0,
  operations: { add: (ctx, amount: number) => (ctx.state += amount), get: (ctx) => ctx.state },
});

const Teller = defineActor({
  name: 'teller',
  state: () => null,
  operations: {
    read: (ctx) => ctx.actor(Account, ctx.self.id).get(),
    async transfer(ctx) {
      await ctx.actor(Account, ctx.self.id).add(-1);
      await ctx.actor(Account, `${ctx.self.id}-0`).add(1);
    },
    fanOut: (ctx) => Promise.all(Array.from({ length: 10 }, (_, nth) => ctx.actor(Account, `${ctx.self.id}-${nth}`).add(1))),
    remind: (ctx) => ctx.reminders.set('soon', { afterMicros: 0 }),
  },
  onReminder: (ctx) => fired.get(ctx.self.id)?.(),
});

const directory = mkdtempSync(join(tmpdir(), 'actor-calls-'));
const node = await startNode({
  node: 'n1',
  listen: { host: '127.0.0.1', port: 0 },
  dataDirectory: join(directory, 'n1'),
  database: { kind: 'embedded', directory: join(directory, 'store') },
  // The default poll of a second would be all that the reminders measure.
  kelpie: { reminderPollMicros: 10_000 },
  actors: [Account, Teller],
  log: { level: 'silent' },
});

let requests = 0;
const WORK: Readonly<Record<string, (id: string) => Promise<unknown>>> = {
  'plain write': (id) => node.actor(Account, id).add(1),
  'read through another actor': (id) => node.actor(Teller, id).read(),
  'transfer with an id': (id) => node.actor(Teller, id).transfer(undefined, { requestId: `r${++requests}` }),
  'fan-out of 10': (id) => node.actor(Teller, id).fanOut(),
  'reminder, set and fired': (id) => Promise.all([new Promise<void>((end) => fired.set(id, end)), node.actor(Teller, id).remind()]),
};

async function perSecond(work: (id: string) => Promise<unknown>, millis: number): Promise<number> {
  const start = performance.now();
  let count = 0;
  const caller = async (id: string): Promise<void> => {
    for (; performance.now() - start < millis; count++) await work(id);
  };
  await Promise.all(Array.from({ length: CALLERS }, (_, nth) => caller(`c${nth}`)));
  return (1_000 * count) / (performance.now() - start);
}

const results: Record<string, number> = {};
for (const [name, work] of Object.entries(WORK)) {
  await perSecond(work, WARM_UP_MILLIS);
  results[name] = await perSecond(work, MEASURED_MILLIS);
}
await node.stop();
rmSync(directory, { recursive: true });
console.log(JSON.stringify(results));
