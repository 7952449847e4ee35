/** The two cases with which each tolerance opens: the service passes only with it, and the bug is an error even so. */
import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Fact } from '../facts.js';
import type { Habits } from '../habits.js';
import { changesBetween } from '../judge/changes.js';
import { Comparer } from '../judge/comparer.js';
import { Judge } from '../judge/judge.js';
import type { AppStep } from '../observation.js';
import { callFacts } from '../stores/calls/call-facts.js';
import type { Call } from '../stores/calls/calls.js';
import { serialOf } from '../trial.js';
import { assessTrial } from '../trials/lookup.js';
import { recordsWithoutWork } from './attempts.js';
import { cachesOf } from './caches.js';
import { afterKill, afterRace, afterTwoDeliveries, NO_RULES, resultOf, type SerialStates, sentTwice } from './fixtures/observed.js';
import { TOLERANCES } from './index.js';
import { roleOf } from './logs.js';
import { rearranged } from './order.js';
import { pollsIn } from './polls.js';
import { temporary as temporaryFiles, transientOf } from './temporary.js';
import type { Tolerance } from './tolerance.js';

/** Each returns a verdict. */
interface Cases {
  needed(): string;
  bug(): string;
}

const plain = new Comparer(NO_RULES);
const repeat = <T>(times: number, make: (nth: number) => T): T[] => Array.from({ length: times }, (_, nth) => make(nth));

const TOKEN_CALL: Call = { peer: 'bank', method: 'POST', path: '/token', headers: new Map(), body: 'grant_type=client_credentials' };
const charge = (key: string): Call => ({ ...TOKEN_CALL, path: '/charges', headers: new Map([['idempotency-key', key]]), body: '' });
const called = (...calls: Call[]): readonly Fact[] => callFacts(calls).facts;

function credentials(): Cases {
  const service = { after: (times: number) => (times === 0 ? [] : called(TOKEN_CALL, charge('a'))) };
  return {
    needed: () => afterKill(service, called(TOKEN_CALL), called(TOKEN_CALL, TOKEN_CALL, charge('a'))),
    bug: () => afterKill(service, called(TOKEN_CALL, charge('a')), called(TOKEN_CALL, charge('a'), TOKEN_CALL, charge('b'))),
  };
}

function repeatedCalls(): Cases {
  const service = { after: (times: number) => (times === 0 ? [] : called(charge('a'))) };
  const retriedWith = (key: string): string => afterKill(service, called(charge('a')), called(charge('a'), charge(key)));
  return { needed: () => retriedWith('a'), bug: () => retriedWith('b') };
}

function polls(): Cases {
  const events = (type: string, times: number): readonly Fact[] =>
    called(...repeat(times, (at) => ({ ...TOKEN_CALL, path: '/events', body: JSON.stringify({ type, at }) })));
  const service = { after: (times: number) => events('shipped', Math.min(1, times)), rules: { polls: pollsIn(events('alive', 9)) } };
  const withShipped = (times: number): string => afterRace(service, [...events('alive', 3), ...events('shipped', times)]);
  return { needed: () => withShipped(1), bug: () => withShipped(2) };
}

function repeatedMessages(): Cases {
  const sent = (...orders: string[]): Fact[] => orders.map((order) => ['aws queue orders', { order }, { mayRepeat: true }]);
  const service = { after: (times: number) => (times === 0 ? [] : sent('a')) };
  return { needed: () => afterKill(service, sent('a'), sent('a', 'a')), bug: () => afterRace(service, sent('a', 'a')) };
}

function temporary(): Cases {
  const photo: Fact = ['file /app/photo', 'bytes'];
  const part: Fact = ['file /app/upload.part', 'byt'];
  const after: SerialStates = (times) => (times === 0 ? [] : [photo, ['photos', { name: 'photo' }]]);
  const steps = ['app/upload.part', 'app/photo'].map((object) => ({ kind: 'disk', object }) as AppStep);
  const habits = { transient: transientOf([{ result: resultOf(), steps, state: after(1, 0) }], []) } as Habits;
  const kept = (...files: Fact[]): Fact[] => files.filter(([source]) => !TOLERANCES.some((one) => one.omitsFile?.(source, habits)));
  return { needed: () => afterKill({ after }, kept(part), after(1, 0)), bug: () => afterKill({ after }, kept(photo), kept(photo)) };
}

function randomValues(): Cases {
  const settings = (size: number, etag: string): Fact[] => [
    ['settings', { name: 'size', value: `${size}` }],
    ['settings', { name: 'etag', value: etag }],
  ];
  const service = { after: (times: number, seed: number) => settings(5 * times, 'xy'.charAt(seed)) };
  return { needed: () => afterRace(service, settings(10, 'z')), bug: () => afterRace(service, settings(5, 'z')) };
}

function times(): Cases {
  const startMs = Date.UTC(2026, 0, 1);
  function lease(atSecond: number, minutes: number): Fact[] {
    const fromMs = startMs + atSecond * 1_000;
    const span = { fromMs, toMs: fromMs + 3_000, setup: { fromMs: startMs, toMs: startMs } };
    return [['leases', { end: new Date(fromMs + minutes * 60_000).toISOString() }, { span }]];
  }
  const service = { after: (extensions: number, seed: number) => lease(5 + 4 * seed, 10 * extensions) };
  return { needed: () => afterRace(service, lease(200, 20)), bug: () => afterRace(service, lease(200, 10)) };
}

function order(): Cases {
  const list = (items: string): Fact[] => [['lists', { items: items.split('') }]];
  const serviceWith = (...lists: string[]) => ({
    after: (requests: number) => list(lists[requests] ?? ''),
    rules: { ordered: rearranged(list(lists[0] ?? ''), list(lists[1] ?? ''), plain) },
  });
  return {
    needed: () => afterRace(serviceWith('a', 'ab', 'abc'), list('acb')),
    bug: () => afterRace(serviceWith('abc', 'bca', 'cab'), list('bca')),
  };
}

function ids(): Cases {
  const login = (ofUser: string, ofSession = ofUser): Fact[] => [
    ['users', { token: ofUser.repeat(12) }],
    ['sessions', { token: ofSession.repeat(12) }],
  ];
  const service = { after: (_times: number, seed: number) => login('xy'.charAt(seed)) };
  return { needed: () => afterRace(service, login('z')), bug: () => afterRace(service, login('z', 'w')) };
}

function caches(): Cases {
  const entry: Fact = ['redis price', 20];
  const shop = (shown: number): Fact[] => [
    ['prices', { amount: 20 }],
    ['read price', shown],
  ];
  const after: SerialStates = (requests) => (requests === 0 ? shop(20) : [...shop(20), entry]);
  const get = sentTwice(after, ['GET price', 'select from prices', 'SET price'], ['GET price']);
  const service = { after, rules: { caches: cachesOf([get], [], plain) } };
  return { needed: () => afterRace(service, shop(20)), bug: () => afterRace(service, [...shop(10), ['redis price', 10]]) };
}

function logs(): Cases {
  const file = (name: string, lines: number, isAppendOnly = true): Fact => [
    `file /${name}`,
    { content: repeat(lines, String) },
    { isAppendOnly },
  ];
  function withLostLine(name: string, isReadAtStart: boolean): string {
    const role = roleOf(file(name, 2), { before: [], later: [file(name, 2, !isReadAtStart)], isAllItDoes: false });
    const service = {
      after: (requests: number) => [file(name, 2 * requests)],
      rules: { dataFiles: role === 'log' ? [] : [`file /${name}`] },
    };
    return afterRace(service, [file(name, 3)]);
  }
  return { needed: () => withLostLine('server.log', false), bug: () => withLostLine('ledger.log', true) };
}

function ignored(): Cases {
  const user = (seen: number, coins: number): Fact[] => [['users', { last_seen: seen, coins }]];
  const service = { after: (requests: number) => user(requests, 5 * requests), rules: { ignored: ['users.last_seen'] } };
  return { needed: () => afterRace(service, user(7, 10)), bug: () => afterRace(service, user(7, 5)) };
}

/** @param column counts the requests */
function attempts(column = 'requests'): Cases {
  const player = (requests: number, paid: number, items = paid): Fact[] => [
    ['users', { [column]: requests, coins: 90 - 30 * paid, items }],
  ];
  const after: SerialStates = (requests) => player(requests, requests);
  const sent = [`update users set ${column} = ${column} + 1`, 'update users set coins = coins - 30, items = items + 1'];
  const atLimit = { cause: 'limit', result: resultOf(sent, 422), changes: changesBetween(player(3, 3), player(4, 3), plain) } as const;
  const service = { after, rules: { records: recordsWithoutWork(sentTwice(after, sent), atLimit, () => false) } };
  return { needed: () => afterKill(service, player(1, 0), player(2, 1)), bug: () => afterKill(service, player(1, 1, 0), player(2, 2, 1)) };
}

/** @param column counts the attempts of the job */
function jobProgress(column = 'attempts'): Cases {
  const job = (tries: number, credit: number): Fact[] => [
    ['totals', { [column]: tries, isDone: tries > 0 }],
    ['accounts', { credit }],
  ];
  const sent = [`update totals set ${column} = ${column} + 1`, 'update accounts set credit = credit + 30', 'update totals set done = true'];
  const service = { after: (requests: number) => (requests === 0 ? job(0, 0) : job(1, 30)), sent };
  return { needed: () => afterKill(service, job(2, 30), job(2, 30)), bug: () => afterKill(service, job(2, 60), job(2, 60)) };
}

function deliveries(): Cases {
  const LOG = 'insert into entries values (1)';
  const CREDIT = 'update accounts set credit = credit + 30';
  const account = (logged: number, credit: number): Fact[] => [
    ...repeat(logged, (): Fact => ['entries', { url: '/hook' }]),
    ['accounts', { credit }],
  ];
  const service = { after: (requests: number) => account(requests, 30 * requests), sent: [LOG, CREDIT] };
  return {
    needed: () => afterTwoDeliveries(service, account(2, 30), [LOG, CREDIT, LOG]),
    bug: () => afterTwoDeliveries(service, account(2, 60), [LOG, CREDIT, LOG, CREDIT]),
  };
}

function bestEffort(): Cases {
  const article = (views: number): Fact[] => [['articles', { views }]];
  const service = { after: article, rules: { bestEffort: ['articles.views'] } };
  return { needed: () => afterRace(service, article(1)), bug: () => afterRace(service, article(7)) };
}

function jobData(): Cases {
  const bank = (taken: number, given: number): Fact[] => [['accounts', { from: 90 - taken, to: given }]];
  const service = { after: (requests: number) => bank(30 * requests, 30 * requests) };
  const killedAt = (first: Fact[], retried: Fact[]): string =>
    afterKill(service, [...first, ['statistics', 1]], [...retried, ['statistics', 1]], { rewritten: ['statistics'] });
  return { needed: () => killedAt(bank(0, 0), bank(30, 30)), bug: () => killedAt(bank(30, 0), bank(60, 30)) };
}

function passingStates(): Cases {
  const shown = (status: number, body: string) => ({ ...resultOf(['select * from orders'], status, body), name: 'show' });
  const state: Fact[] = [['read show', 'paid']];
  const serial = serialOf(['act', 'show']);
  const baselines = [{ serial, outcomes: ['none', 'paid'].map((body) => ({ results: [resultOf(), shown(200, body)], state })) }];
  const seeing = (status: number): string => {
    const observation = { results: [resultOf(), shown(status, 'pending')], state };
    return assessTrial({ ...serial, kind: 'concurrent' }, observation, new Judge(plain, baselines)).objection?.problem.level ?? 'pass';
  };
  return { needed: () => seeing(200), bug: () => seeing(0) };
}

const CASES: Readonly<Record<string, () => Cases>> = {
  credentials,
  'repeated-calls': repeatedCalls,
  temporary,
  'random-values': randomValues,
  times,
  order,
  ids,
  caches,
  logs,
  ignored,
  polls,
  'repeated-messages': repeatedMessages,
  attempts,
  'job-progress': jobProgress,
  deliveries,
  'best-effort': bestEffort,
  'job-data': jobData,
  'passing-states': passingStates,
};

function leaveOut(id: string): void {
  const catalogue = TOLERANCES as Tolerance[];
  const at = catalogue.findIndex((tolerance) => tolerance.id === id);
  const removed = catalogue.splice(at, 1);
  onTestFinished(() => void catalogue.splice(at, 0, ...removed));
}

/** `Comparer` itself ignores order and masks random tokens. The rules of these two say where it must not. */
const LIMITING = ['order', 'ids'];

describe.each(TOLERANCES.map(({ id }) => id))('%s', (id) => {
  test('opens with its two cases', () => {
    expect(readFileSync(new URL(`${id}.ts`, import.meta.url), 'utf8')).toMatch(/ \* Needed by: .*\n \* Must not hide: .*\n \*\/\n/);
  });

  test('lets its service pass', () => expect(CASES[id]().needed()).toBe('pass'));

  test('does not hide its bug', () => expect(CASES[id]().bug()).toBe('error'));

  if (LIMITING.includes(id)) return;
  test('is the only reason for which its service passes', () => {
    leaveOut(id);
    expect(['warning', 'error']).toContain(CASES[id]().needed());
  });
});

test.each(['audit', 'retry_count', 'next_id', 'parts'])('the verdicts on a count do not depend on its name, %s', (column) => {
  const verdicts = [attempts(column), jobProgress(column)].flatMap((cases) => [cases.needed(), cases.bug()]);
  expect(verdicts).toEqual(['pass', 'error', 'pass', 'error']);
});

test.each([
  ['package-zKYAJ6', [], true],
  ['package-zKYAJx', [], true],
  ['package-zKYAJx', [['file /tmp/scratch/#/result.bin', '']], false],
  ['packages', [], false],
])('after a file in %s, with the lasting files %j, any other scratch directory is temporary: %s', (directory, state, isTemporary) => {
  const steps = [{ kind: 'disk', object: `tmp/scratch/${directory}/a.bin` }];
  const transient = transientOf([{ result: resultOf(), steps, state }], []);
  expect(temporaryFiles.omitsFile('file /tmp/scratch/package-abCDef/b.bin', { transient }) !== undefined).toBe(isTemporary);
});
