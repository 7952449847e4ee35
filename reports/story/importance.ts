/** How much one event explains by itself, from 0 to 100. A project gives the importance of its own events. */
import type { TraceEvent, WorldEvent } from '../../src/core/trace.js';

/** `telling` events belong in a story, a `detail` only just before the failure, and `filling` ones only where there are few others. */
export const IMPORTANCE = { fatal: 90, undescribed: 55, unusual: 52, telling: 40, detail: 25, filling: 20, firstStart: 6 } as const;

const OF_THE_WORLD: Readonly<Record<string, number>> = {
  kill: 90,
  crash: 90,
  boot: 62,
  pause: 70,
  resume: 60,
  stop: 64,
  exit: 10,
  clock: 24,
  fault: 16,
  phase: 4,
  skip: 42,
  choice: 4,
  send: 0,
  deliver: 0,
  lose: 18,
  connection: 30,
  disk: 14,
  database: 12,
  service: 12,
  sandbox: 42,
  log: 42,
  child: 42,
} satisfies Record<WorldEvent['type'], number>;

/** A conflict of two commits is normal: the database refuses one, and it is tried again. */
const CONFLICT = 1020;

const isUnusual = ({ body }: TraceEvent): boolean =>
  'outcome' in body && !['ok', 'committed'].includes(String(body.outcome)) && !('code' in body && body.code === CONFLICT);

export const isOfDevice = ({ body: { type } }: TraceEvent): boolean => type === 'disk' || type === 'database' || type === 'service';

/** A fault that begins at a step says what happens to its host, and where. */
export const isAtStep = (event: TraceEvent | undefined): boolean => event?.body.type === 'fault' && 'step' in event.body;

/** Packets are too many to show. */
export const isPacket = ({ body: { type }, observed }: TraceEvent): boolean =>
  (type === 'send' && observed?.messages === undefined) || type === 'deliver';

export function importanceOf(event: TraceEvent): number {
  const { type } = event.body;
  if (isAtStep(event)) return IMPORTANCE.fatal;
  if (type === 'boot' && 'reason' in event.body && event.body.reason === 'start') return IMPORTANCE.firstStart;
  if (isOfDevice(event) && isUnusual(event)) return IMPORTANCE.unusual;
  return event.meaning?.importance ?? (Object.hasOwn(OF_THE_WORLD, type) ? OF_THE_WORLD[type] : undefined) ?? IMPORTANCE.undescribed;
}
