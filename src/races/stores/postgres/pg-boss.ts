/** The tables of pg-boss, in its default schema, as jobs. */
import { type Fact, jobFact, type JobState } from '../../facts.js';

const BOSS_TABLE = /(?:^|\/)pgboss\/(\w+)$/;
/** Only the application changes these. */
const BOSS_SETTINGS: readonly string[] = ['schedule', 'subscription'];
const STATES: Readonly<Record<string, JobState>> = { created: 'waiting', retry: 'active' };

/** Rows of other tables stay as they are. */
export function withBossJob(fact: Fact): readonly Fact[] {
  const [source, row] = fact;
  const [, table] = BOSS_TABLE.exec(source) ?? [];
  if (table === undefined || BOSS_SETTINGS.includes(table)) return [fact];
  const { name, data, state } = row as Readonly<Record<string, unknown>>;
  if (table !== 'job' || typeof name !== 'string' || name.startsWith('__pgboss__')) return [];
  return [jobFact(source, name, data, STATES[String(state)] ?? (state as JobState))];
}
