import { expect, test } from 'vitest';
import { profileSending } from '../../fixtures/messages.js';
import { schedulesOf } from './schedule.js';

const READ = 'select from accounts';

/** The read is on a connection of its own. */
function schedulesIn(texts: readonly string[]) {
  const profile = profileSending(texts);
  const touches = profile.touches.map((one) => ({ ...one, connection: one.text === READ ? 2 : 1, commits: one.protocol === 'Redis' }));
  const trials = schedulesOf({ ...profile, touches }, { polled: ['redis jobs'] } as never, { background: [] } as never);
  return trials.map(({ holds, against, isOfJob }) => [holds.signature.toLowerCase(), against.signature, isOfJob]);
}

test('a read beside a transaction that has queued a job is that job', () => {
  expect(schedulesIn(['begin', 'insert into accounts values ($1)', 'LPUSH jobs 1', READ, 'commit'])).toContainEqual(['commit', READ, true]);
});

test('without a job, it is another branch of the request', () => {
  const schedules = schedulesIn(['begin', 'insert into accounts values ($1)', READ, 'commit']);
  expect(schedules.map(([, , isOfJob]) => isOfJob)).toEqual([false, false]);
});
