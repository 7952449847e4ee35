/** The two rules for a failing dependency, on data. */
import { expect, test } from 'vitest';
import { objectionToStatus, passesOnRejection } from './blame.js';
import { controlsOf, problemOfBystander } from './bystander.js';

const result = (status: number) => ({ name: 'act', status, body: '', durationMs: 1, messages: [] });
const isBlamed = (status: number, usual = 200) =>
  objectionToStatus(result(status), 'db', [{ results: [result(usual)], state: [] }]) !== undefined;

test('only a success that becomes a fault of the client is blamed on it', () => {
  expect([400, 401, 402, 403, 404, 410, 422].filter((status) => !isBlamed(status))).toEqual([]);
  expect([0, 200, 302, 408, 409, 423, 424, 429, 500, 503].filter((status) => isBlamed(status))).toEqual([]);
  expect(isBlamed(404, 404)).toBe(false);
});

test("a provider's own rejection may be passed on", () => {
  const passes = (peer: string, status?: number) => passesOnRejection(result(402), 'bank', [{ peer, status } as never]);
  expect([passes('bank', 400), passes('fallback', 402)]).toEqual([true, true]);
  expect([passes('bank', 200), passes('bank'), passes('other', 404)]).toEqual([false, false, false]);
});

const run = (statuses: number[], signatures: string[], usesPeer = false) => ({
  results: statuses.map(result),
  state: [],
  signatures,
  usesPeer,
  hasExited: false,
});
const DONE = run([202], ['enqueue', 'export']);
const WAITING = run([202], ['enqueue']);

function problemOf(outcome: typeof DONE, { alone = DONE, after = DONE, down = DONE, isStore = false } = {}) {
  const bystander = { foreground: ['enqueue'], background: ['export'], failsAt: [], mode: 'refuses', copies: 1, isStore } as const;
  const trial = { kind: 'downtime', before: [], sent: [{ name: 'mail' }, { name: 'act' }], instances: 1, peer: 'smtp', bystander } as const;
  const controls = controlsOf(trial).map((serial, at) => ({ serial, outcomes: [[alone, after, down][at] ?? DONE] }));
  const problem = problemOfBystander(trial, outcome, controls);
  return problem && `${problem.level} of ${problem.subject}`;
}

test('a bystander must finish', () => {
  expect(problemOf(DONE)).toBeUndefined();
  expect(problemOf(WAITING)).toBe('error of background work');
  // A loop that ends at its first failing call blocks even without a stuck item.
  expect(problemOf(WAITING, { down: WAITING })).toBe('error of background work');
  expect(problemOf(run([500, 0, 0], []))).toBe('error of requests');
  expect(problemOf(run([500, 202], DONE.signatures))).toBe('warning of requests');
});

test('it need not if it uses the dependency after all, or has no such work in that state', () => {
  expect(problemOf(WAITING, { alone: run([202], DONE.signatures, true) })).toBeUndefined();
  expect(problemOf(WAITING, { down: WAITING, isStore: true })).toBeUndefined();
  expect(problemOf(run([503, 503, 503], []), { down: run([503], []) })).toBeUndefined();
  expect(problemOf(WAITING, { after: WAITING })).toBeUndefined();
  expect(problemOf(run([409], []))).toBeUndefined();
  expect(problemOf(run([200], []))).toBeUndefined();
});
