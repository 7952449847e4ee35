import { expect, test } from 'vitest';
import { Comparer } from '../../judge/comparer.js';
import { Judge } from '../../judge/judge.js';
import { NO_RULES } from '../../tolerances/fixtures/observed.js';
import { serialOf } from '../../trial.js';
import { assessJob } from './assess.js';

const FILE = ['file /app/updater.json', { checked: true }];
const REMINDER = ['reminders', { user: 'ann' }];

function onTwoInstances(state) {
  const judge = new Judge(new Comparer(NO_RULES), [{ serial: serialOf([]), outcomes: [{ results: [], state: [FILE, REMINDER] }] }]);
  const trial = { ...serialOf([]), kind: 'job', instances: 2, tick: {}, holdsJobAt: 'insert' };
  return assessJob(trial, { results: [], state }, judge);
}

test('a file on the disk of each instance is no duplicate work', () => {
  expect(onTwoInstances([FILE, FILE, REMINDER])).toEqual({ excuses: [expect.objectContaining({ why: expect.stringContaining('disk') })] });
});

test('a second row is duplicate work, even beside such a file', () => {
  expect(onTwoInstances([FILE, FILE, REMINDER, REMINDER]).objection?.problem.level).toBe('error');
});
