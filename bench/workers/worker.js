/** A worker of a job queue in PostgreSQL. Two loops poll with a backoff, and a job is leased. BUG plants a defect. */
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const { BUG } = process.env;
const LOOPS = 2;
const POLL_MS = { first: 100, most: 1_000 };

const pool = new pg.Pool({ connectionString: 'postgres://app@db/queue', connectionTimeoutMillis: 5_000, query_timeout: 5_000 });
pool.on('error', () => undefined);

const CLAIM = `
  with expired as (
    update jobs set state = 'failed', worker = null where state in ('ready', 'running') and deadline <= now() returning id
  ), candidate as (
    select id from jobs
    where state in (${BUG === 'no-recovery' ? "'ready'" : "'ready', 'running'"}) and available_at <= now() and (deadline is null or deadline > now())
    order by case when state = 'ready' then 0 else 1 end, available_at, id
    limit 1 for update skip locked
  )
  update jobs set state = 'running', attempts = attempts + 1, worker = $1, available_at = now() + $2 * interval '1 second'
  from candidate where jobs.id = candidate.id returning jobs.*`;

const COMPLETE = `
  with completed as (
    update jobs set state = 'done' where id = $1 ${BUG === 'no-fencing' ? '' : "and attempts = $2 and state = 'running'"} returning value
  )
  insert into results select value, $3, $2 from completed`;

async function poll(name) {
  for (let waitMs = POLL_MS.first; ; waitMs = Math.min(2 * waitMs, POLL_MS.most)) {
    try {
      const [job] = (await pool.query(CLAIM, [name, 5])).rows;
      if (job !== undefined) {
        await sleep(20);
        await pool.query(COMPLETE, [job.id, job.attempts, hostname()]);
        waitMs = POLL_MS.first / 2;
        continue;
      }
    } catch (error) {
      console.error(error.message);
    }
    await sleep(waitMs * (0.5 + Math.random() / 2));
  }
}

for (let loop = 0; loop < LOOPS; loop++) void poll(`${hostname()}/${loop}`);

export const enqueue = (value) => pool.query('insert into jobs (value) values ($1)', [value]).then(() => undefined);

export const read = async () =>
  (await pool.query('select value from results where worker = $1', [hostname()])).rows.map(({ value }) => value);
