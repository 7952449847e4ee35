/** The timeouts of a session. The server has values that never expire, and the relay applies the session's own in simulated time. */
import type { Connection } from './connection.js';

/** The largest values that the server takes. */
const NEVER = {
  innodb_lock_wait_timeout: 1_073_741_824,
  lock_wait_timeout: 31_536_000,
  wait_timeout: 31_536_000,
  max_execution_time: 0,
} as const;

/** In seconds, except `max_execution_time`, which has milliseconds. */
export type Timeouts = Readonly<Record<keyof typeof NEVER, number>>;

const NAMES = Object.keys(NEVER);
const MENTION = new RegExp(String.raw`\b(?:${NAMES.join('|')})\b|\bshow\s+(?:\w+\s+)?variables\b`, 'i');

export const mentionsTimeouts = (code: string): boolean => MENTION.test(code);

export const assignmentsOf = (timeouts: Timeouts): string =>
  Object.entries(timeouts)
    .map(([name, value]) => `${name} = ${value}`)
    .join(', ');

export const WITHOUT_TIMEOUTS = `set ${assignmentsOf(NEVER)}`;

/** Resolves to the values that the session had. */
export async function takeTimeouts(connection: Connection): Promise<Timeouts> {
  // LIMIT overrides the session's sql_select_limit.
  const [timeouts = NEVER] = await connection.run<Timeouts>(`select ${NAMES.map((name) => `@@${name} ${name}`).join(', ')} limit 1`);
  await connection.run(WITHOUT_TIMEOUTS);
  return timeouts;
}
