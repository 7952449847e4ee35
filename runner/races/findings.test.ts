import { expect, test } from 'vitest';
import { explains, type Likeness, numbered, takenIds } from './findings.js';
import { findingsOf, reportOf, type Saved, withAcceptance, withAllAccepted } from './report-of.js';
import { codeOf } from './same-code.js';
import type { Site } from './sites.js';

const handler = { route: 'POST /act', operation: '', writes: ['set views', 'set coins'] };

function cause(site: Partial<Site> = {}, more: Partial<Likeness> = {}): Likeness {
  const whole = { handlers: [handler], cells: ['users.views'], lateWrite: 'set views', ...site };
  return { kind: 'lost update', level: 'error', isRace: true, routes: [handler.route], sources: ['users'], site: whole, ...more };
}

test.each([
  ['another operation of the route', cause({ handlers: [{ ...handler, operation: 'grant_type=refresh_token' }] })],
  ['a request of the route with other statements', cause({ handlers: [{ ...handler, writes: ['set name'] }] })],
  ['another column in another statement', cause({ cells: ['users.coins'], lateWrite: 'set coins' })],
  ['another table, without a hold', cause({ cells: ['orders'], lateWrite: undefined }, { sources: ['orders'] })],
])('a finding does not explain %s', (_what, other) => expect(explains(cause(), other)).toBe(false));

test.each([
  ['the same cell at another hold', cause({ cells: ['users.coins', 'users.views'], lateWrite: 'set coins' })],
  ['another cell that the same statement overwrites', cause({ cells: ['users.name'] })],
  ['a sighting without a site', cause({}, { site: undefined })],
])('a finding explains %s', (_what, other) => expect(explains(cause(), other)).toBe(true));

test('calls to two providers without a timeout are two findings', () => {
  const stalled = (subject: string): Likeness => cause({ cells: [], subject }, { kind: 'call without a timeout', scope: 'route' });
  expect(explains(stalled('POST bank/'), stalled('POST bank/'))).toBe(true);
  expect(explains(stalled('POST bank/'), stalled('POST mail/'))).toBe(false);
});

test('a partial write explains only a race in its own data', () => {
  const partial = cause({ cells: [] }, { kind: 'partial write', isRace: false });
  expect(explains(partial, cause({}, { kind: 'race' }))).toBe(true);
  expect(explains(partial, cause({}, { kind: 'race', sources: ['orders'] }))).toBe(false);
});

test('a request whose name ends like a number gets an id of its own', () => {
  expect(numbered('race/a#2', ['race/a', 'race/a#2'])).toBe('race/a#2#2');
});

const saved = (id: string, exactId: string): Saved => ({ finding: { id, exactId } }) as Saved;
const acceptedBy = (id: string, all: readonly Saved[]): readonly string[] =>
  all.flatMap((one) => (withAcceptance(one, all, new Map([[id, 'known']])).accepted === undefined ? [] : [one.finding.id]));

test('an id of another kind accepts nothing, and the report has its replacement with the reason', () => {
  const searched = {
    file: 'a.js',
    unfinished: [],
    unmatched: [],
    explored: { notes: [], notTried: [], caveats: [], tried: { pairs: 1, interleavings: 1 } },
  };
  const all = ['a', 'b'].map((name) => ({ finding: { id: `write-skew/${name}`, exactId: `write-skew/${name}@orders`, level: 'error' } }));
  expect(reportOf(searched, all, new Map([['lost-update/a@orders', 'known']]))).toMatchObject({
    verdict: 'violation',
    unmatched: [expect.stringMatching(/accepts lost-update\/a@orders, .* replace it with: "write-skew\/a@orders": "known"$/)],
  });
});

test('an exact id stays with its data, whichever finding comes first', () => {
  const coins = saved('lost-update/a', 'lost-update/a@users.coins');
  expect(acceptedBy('lost-update/a@users.views', [coins])).toEqual([]);
  expect(acceptedBy('lost-update/a@users.views', [coins, saved('lost-update/a#2', 'lost-update/a@users.views')])).toEqual([
    'lost-update/a#2',
  ]);
});

test('a finding counts where the ids of the kind that it refines are numbered', () => {
  const skew = { ...saved('write-skew/a', 'write-skew/a@shifts.doctor'), reservedId: 'lost-update/a' };
  expect(numbered('lost-update/a', takenIds([skew]))).toBe('lost-update/a#2');
});

test('accepting all keeps the reasons that are there, and covers no later finding', () => {
  const all = [saved('race/a', 'race/a@x'), saved('race/b', 'race/b@warning'), saved('race/b#2', 'race/b@warning')];
  const accepted = withAllAccepted(all, new Map([['race/a', 'known']]), 'new');
  expect(Object.fromEntries(accepted)).toEqual({ 'race/a': 'known', 'race/b@warning': 'new', 'race/b#2': 'new' });
  const later = saved('race/b', 'race/b@users.coins');
  expect(withAcceptance(later, [later], accepted).accepted).toBeUndefined();
});

test.each([
  [undefined, [], 'pass'],
  ['warning', [], 'violation'],
  ['warning', [['race/a', 'known']], 'pass'],
])('with --fail-on %s and the accepted ids %j, a warning gives the verdict %s', (failOn, accepted, verdict) => {
  const explored = { notes: [], notTried: [], caveats: [], tried: { pairs: 1, interleavings: 1 } };
  const warning = { finding: { id: 'race/a', level: 'warning' } };
  const searched = { file: 'a.js', failOn, unfinished: [], unmatched: [], explored };
  expect(reportOf(searched as never, [warning] as never, new Map(accepted as never)).verdict).toBe(verdict);
});

test('data that varies by the schedule explains only differences in that data', () => {
  const schedule = cause({}, { kind: 'race with its own work', scope: 'route' });
  expect(explains(schedule, cause({}, { kind: 'partial write', isRace: false }))).toBe(true);
  expect(explains(schedule, cause({}, { sources: ['orders', 'users'] }))).toBe(false);
});

test('two holds that leave the same data wrong show one bug', () => {
  const allCells = ['users.coins', 'users.views'];
  const later = { cells: ['users.coins'], lateWrite: 'set coins' };
  expect(explains(cause({ allCells }), cause({ ...later, allCells }))).toBe(true);
  expect(explains(cause({ allCells }), cause({ ...later, allCells: ['users.coins'] }))).toBe(false);
});

test('a finding that rests on an assumption explains its like, but no error', () => {
  const assumed = cause({}, { isAssumed: true });
  expect([explains(assumed, assumed), explains(cause(), assumed), explains(assumed, cause())]).toEqual([true, true, false]);
});

const located = (name: string, code?: string) => ({
  finding: { id: `lost-update/${name}`, level: 'error', requests: [name, name], alsoWith: [], count: 2 },
  code,
});

test('findings with the same code are one, which each of their ids accepts', () => {
  const all = [located('add', 'shop.js:14'), located('pay', 'shop.js:20'), located('addAsGuest', 'shop.js:14'), located('a'), located('b')];
  const [add, ...others] = findingsOf(all, new Map([['lost-update/addAsGuest', 'known']]));
  expect(add).toMatchObject({ count: 4, alsoWith: ['addAsGuest'], sameAs: ['lost-update/addAsGuest'], accepted: 'known' });
  expect(others.map(({ id, accepted }) => accepted ?? id)).toEqual(['lost-update/pay', 'lost-update/a', 'lost-update/b']);
  expect([...withAllAccepted(all.slice(0, 3), new Map(), 'later').keys()]).toEqual(['lost-update/add', 'lost-update/pay']);
});

function codeFor(name: string, writes: string[], more = {}) {
  const steps = [{ name, kind: 'statement', subject: 'insert into ledger values (1)', source: 'ledger.js:7' }];
  const culprit = { name, writes: new Set(writes) };
  return codeOf({ level: 'error', steps }, { kind: 'partial write', isRace: false, sources: ['ledger'], culprit, ...more });
}

test('partial writes through one function are one finding only if their handlers write the same data', () => {
  const pay = codeFor('pay', ['ledger', 'orders']);
  expect(pay).toBeDefined();
  expect(codeFor('payAsGuest', ['orders', 'ledger'])).toBe(pay);
  expect(codeFor('refund', ['ledger', 'refunds'])).not.toBe(pay);
});

test('two rules that the same lines break stay two findings', () => expect(codeFor('pay', ['ledger'], { rule: 'totals' })).toBeUndefined());
