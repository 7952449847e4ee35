import { afterEach, expect, test, vi } from 'vitest';
import { operatorComplaint } from './operator-complaint.js';

afterEach(() => vi.unstubAllGlobals());

const fronts = { origins: ['http://n1', 'http://n2'], token: 'token' };
const whole = { primary: 'n1', nodes: [{ member: 'active' }, { member: 'active' }] };

/** @param respond gets the address and the seconds since the first look. */
function complaint(respond, logs = [], withinBudget = true) {
  let now = 0;
  vi.stubGlobal('fetch', async (url) => respond(url, now / 1_000_000) ?? Response.json(whole));
  const clock = { monotonicMicros: () => now, sleep: async (micros) => void (now += micros) };
  return operatorComplaint(clock, fronts, [{ name: 'n2', logs }], withinBudget);
}

const starting = () => Response.json({ status: 'starting' }, { status: 503 });

test('accepts a cluster that becomes whole in time', async () => {
  const logs = ['{"level":40,"msg":"peer n1 cannot be reached"}'];
  expect(await complaint((_, seconds) => (seconds < 80 ? starting() : undefined), logs)).toBeUndefined();
});

test.each([
  ['a node that is never ready', 'http://n2/health/ready', starting, 'http://n2 is not ready: {"status":"starting"}'],
  ['no primary', 'http://n1/v1/cluster', () => Response.json({ ...whole, primary: null }), 'http://n1 sees {"primary":null'],
  [
    'a failed member',
    'http://n2/v1/cluster',
    () => Response.json({ ...whole, nodes: [{ member: 'active' }, { member: 'failed' }] }),
    '"failed"',
  ],
  ['a silent node', 'http://n2/health/ready', () => Promise.reject(new Error('timeout')), 'http://n2 does not respond: Error: timeout'],
])('rejects %s', async (_, address, response, text) => {
  expect(await complaint((url) => (url === address ? response() : undefined))).toContain(text);
});

test('rejects a whole cluster in which a node has died of an error', async () => {
  expect(await complaint(() => undefined, ['{"level":50,"msg":"uncaught error"}'])).toMatch(/^n2 has died of an error/);
});

test('beyond the fault budget, rejects only a node that has died of an error', async () => {
  expect(await complaint(starting, [], false)).toBeUndefined();
  expect(await complaint(starting, ['{"level":50,"msg":"uncaught error"}'], false)).toMatch(/^n2 has died of an error/);
});
