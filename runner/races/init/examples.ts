/** Chooses one recorded request for each route, perhaps with that of a second user, and a date at which their tokens are valid. */
import { LAST_EPOCH_MS } from '../../../src/races/judge/epoch.js';
import { groupedBy } from '../../../src/races/judge/paths.js';
import { failsByProtocol } from '../../../src/races/judge/statuses.js';
import type { Exchange, State } from './journal.js';
import { claimsOf, JWT, VALID_MS_MIN, withProlongedTokens } from './jwt.js';
import { otherUsersOf, userOf } from './other-users.js';

const ID = /^(?:\d+|(?=.*\d)[\w-]{16,})$/;

export type Example = Exchange & { readonly name: string; readonly state: State; readonly isOfOtherUser?: boolean };

export interface Examples {
  /** In the order of their paths. */
  readonly used: readonly Example[];
  /** By route: other requests to try if the chosen one does not work, each perhaps with that of a second user. */
  readonly spares: ReadonlyMap<string, readonly (readonly Example[])[]>;
  /** How many routes they have. */
  readonly routes: number;
  /** How many of the routes write as a user, and have no request of a second one. */
  readonly routesOfOneUser: number;
  readonly unusable: readonly (readonly [route: string, reason: string])[];
  readonly dateMs: number;
}

/** The name of a second user's request. */
export const ofOtherUser = (route: string): string => `${route} as another user`;

/** The routes that the source shows. */
type Routes = readonly (readonly [method: string, pattern: string])[];

const segmentsOf = (path: string): readonly string[] => path.split('/').filter((segment) => segment !== '');

function endsLike(pattern: string, path: string): boolean {
  const given = segmentsOf(path).toReversed();
  return segmentsOf(pattern)
    .toReversed()
    .every((segment, at) => at < given.length && (segment.startsWith(':') || segment === given[at]));
}

const matches = (pattern: string, path: string): boolean =>
  segmentsOf(pattern).length === segmentsOf(path).length && endsLike(pattern, path);

const trimmed = (path: string): string => path.replace(/(?<=.)\/$/, '');
const pathOf = ({ url }: Exchange): string => trimmed(url.replace(/\?.*/s, ''));

function nameOf(exchange: Exchange, known: Routes): string {
  const { method, route, body } = exchange;
  const path = pathOf(exchange);
  const shown = route?.includes('*') === false ? route : known.find(([own, pattern]) => own === method && matches(pattern, path))?.[1];
  const segments = trimmed(shown ?? path).split('/');
  // GraphQL has one path for everything.
  const field = /"query":\s*"[^{"]*\{(?:\s|\\n)*(\w+)/.exec(Buffer.from(body, 'base64').toString())?.[1];
  return [method, segments.map((segment) => (ID.test(segment) ? ':id' : segment)).join('/'), field ?? []].flat().join(' ');
}

type Period = readonly [fromMs: number, toMs: number];

/** In which all its JWTs are valid. One that was not at its own time is no credential of it. */
function validityOf({ url, headers, body, atMs }: Exchange): Period {
  const text = [url, JSON.stringify(headers), Buffer.from(body, 'base64').toString()].join(' ');
  const periods = [...text.matchAll(JWT)].map(([, payload = '']): Period => {
    const claims = claimsOf(payload);
    const msOf = (claim: string, absent: number): number => Number(new RegExp(`"${claim}":\\s*(\\d+)`).exec(claims)?.[1] ?? absent) * 1_000;
    return [msOf('nbf', -Infinity), msOf('exp', Infinity)];
  });
  const held = periods.filter(([fromMs, toMs]) => fromMs <= atMs && atMs < toMs);
  return [Math.max(...held.map(([fromMs]) => fromMs)), Math.min(...held.map(([, toMs]) => toMs))];
}

/** The last of the candidates with which most routes have an example. */
function bestOf<T>(candidates: readonly T[], examples: readonly Example[], fits: (one: Example, candidate: T) => boolean): T | undefined {
  const routesWith = (candidate: T): number => new Set(examples.filter((one) => fits(one, candidate)).map(({ name }) => name)).size;
  const scored = [...new Set(candidates)].map((candidate) => ({ candidate, routes: routesWith(candidate) }));
  return scored.toSorted((a, b) => a.routes - b.routes).at(-1)?.candidate;
}

/** Documents need no schema, so all states of MongoDB fit together. */
const schemaOf = ({ state }: Example): string => (state.database.maker === 'mongodb' ? '' : state.schema);

/** A request that took a mock or a shortcut writes less than the others of its route. */
const byMerit = (a: Example, b: Example): number => Number(a.overlaps) - Number(b.overlaps) || b.writes - a.writes;
const bySize = (a: Example, b: Example): number => a.state.bytes - b.state.bytes || b.atMs - a.atMs;

/** Each takes another start of the simulator. */
const SPARES_MAX = 4;

/** Only the simulator shows that a request has relied on a mock. Tests with mocks need few rows, and tend to send the same credentials. */
function sparesAmong([best, ...others]: readonly Example[]): readonly Example[] {
  const callerOf = (one: Example): string => JSON.stringify([userOf(one), Object.keys(one.headers).sort()]);
  const mostRowsFirst = others.toSorted((a, b) => b.state.bytes - a.state.bytes);
  const ofOtherCallers = [...groupedBy(mostRowsFirst, callerOf)].flatMap(([caller, [first]]) =>
    best !== undefined && caller === callerOf(best) ? [] : first,
  );
  return [...new Set([...mostRowsFirst.slice(0, 1), ...ofOtherCallers, ...others])].slice(0, SPARES_MAX);
}

/** Whether a response of GraphQL or JSON-RPC reports an error. Undefined if the recorder has not seen all of it as JSON. */
export function failsInBody({ reply = '' }: Pick<Exchange, 'reply'>): boolean | undefined {
  try {
    return failsByProtocol(JSON.parse(reply));
  } catch {
    return undefined;
  }
}

/** A mutation may have done its work, and report an error for one field. */
const succeeds = (one: Exchange): boolean => one.status < 400 && (one.writes > 0 || failsInBody(one) !== true);

function reasonOf(all: readonly Exchange[]): string {
  const successes = all.filter(({ status }) => status < 400);
  if (successes.length === 0) return `the tests got only ${[...new Set(all.map(({ status }) => status))].sort((a, b) => a - b).join(', ')}`;
  if (!successes.some(succeeds)) return 'the tests got only responses with errors';
  return successes.find(({ problem }) => problem !== undefined)?.problem ?? 'it sent nothing to PostgreSQL or MongoDB';
}

export function examplesOf(exchanges: readonly Exchange[], known: Routes): Examples {
  const named = exchanges.map((one) => ({ ...withProlongedTokens(one), name: nameOf(one, known) })).sort((a, b) => a.atMs - b.atMs);
  const complete = named.filter((one): one is Example => succeeds(one) && one.state !== undefined && one.problem === undefined);
  const schema = bestOf(complete.map(schemaOf), complete, (one, candidate) => schemaOf(one) === candidate);
  const fitting = complete.filter((one) => schemaOf(one) === schema);

  const validity = new Map<Exchange, Period>(named.map((one) => [one, validityOf(one)]));
  const isValid = (one: Exchange, atMs: number): boolean => {
    const [fromMs = 0, toMs = 0] = validity.get(one) ?? [];
    return fromMs <= atMs && atMs + VALID_MS_MIN < toMs;
  };
  const seconds = fitting.map(({ atMs }) => Math.min(LAST_EPOCH_MS, Math.max(0, Math.ceil(atMs / 1_000) * 1_000)));
  const dateMs = bestOf(seconds, fitting, isValid) ?? 0;

  const others = new Map([...otherUsersOf(named)].filter(([, other]) => isValid(other, dateMs)));
  const byUsers = (a: Example, b: Example): number => Number(others.has(b)) - Number(others.has(a));
  const withOtherUser = (one: Example): readonly Example[] => {
    const other = others.get(one);
    return other === undefined ? [one] : [one, { ...other, name: ofOtherUser(one.name), state: one.state, isOfOtherUser: true }];
  };
  const chosen: Example[] = [];
  const spares = new Map<string, readonly (readonly Example[])[]>();
  const unusable: (readonly [string, string])[] = [];
  const pathFirst = (name: string): string => name.replace(/^(\S+) (.*)/s, '$2 $1');
  for (const [name, all] of [...groupedBy(named, (one) => one.name)].sort(([a], [b]) => (pathFirst(a) < pathFirst(b) ? -1 : 1))) {
    const own = fitting.filter((one) => one.name === name);
    const ranked = own.filter((one) => isValid(one, dateMs)).sort((a, b) => byMerit(a, b) || byUsers(a, b) || bySize(a, b));
    const [best] = ranked;
    spares.set(name, sparesAmong(ranked).map(withOtherUser));
    if (best !== undefined) chosen.push(best);
    else if (own.length > 0) unusable.push([name, 'its token is not valid for long enough at the date of the other requests']);
    else unusable.push([name, complete.some((one) => one.name === name) ? 'it ran on other tables than most routes' : reasonOf(all)]);
  }
  // The source may show a route without the prefix of its router.
  const isReached = ([method, pattern]: Routes[number]): boolean =>
    named.some((one) => one.method === method && endsLike(pattern, pathOf(one)));
  const unreached = known.filter((route) => !isReached(route)).map((route) => [route.join(' '), 'no test requests it'] as const);
  const used = chosen.flatMap(withOtherUser);
  const routesOfOneUser = chosen.filter((one) => one.writes > 0 && userOf(one) !== '' && !others.has(one)).length;
  return { used, spares, routes: chosen.length, routesOfOneUser, unusable: [...unusable, ...unreached], dateMs };
}
