/**
 * The parameters of faults: how they are drawn from a seed, simplified when a failure is shrunk, and checked when a case is read from a
 * file. Each field draws from a random stream of its own name, so that a new field leaves the draws of all others unchanged.
 */
import type { NodeId, Random, TraceValue } from '../src/core/ports.js';
import type { Episode } from '../src/core/run.js';
import { type Budget, DATABASE_ADDRESS } from '../src/core/seams.js';
import type { Fault, FaultParams, RoleOf } from '../src/core/fault.js';

/** One parameter of a fault. */
export interface Field<T extends TraceValue> {
  draw(random: Random, budget: Budget): T;
  /** Simpler values, simplest first. Each is strictly smaller or has fewer members, so that shrinking ends. */
  shrink(value: T): Iterable<T>;
  /** What the value should have been (`an integer from 1 to 9`), or undefined when it is valid. */
  check(value: TraceValue | undefined): string | undefined;
}

/** A probability as a ratio of integers, so that every machine makes the same decision. */
export type Rate = { readonly numerator: number; readonly denominator: number };

type Drawn<F> = Episode & { readonly [K in keyof F]: F[K] extends Field<infer T> ? T : never };

/** Bounds for the length of an episode. Every order of magnitude between them is equally likely. */
export interface EpisodeRange {
  readonly shortestMicros: number;
  /** As a part of the chaos phase. */
  readonly longest: Rate;
  /** The chance that it begins with the chaos phase. Otherwise any time is as likely. */
  readonly fromStart?: Rate;
  /** A further upper bound, in microseconds. */
  atMost?(budget: Budget): number;
}

/** Episodes below 0.3 seconds would mostly end before they affect anything. */
export const ANY_EPISODE: EpisodeRange = { shortestMicros: 300_000, longest: { numerator: 1, denominator: 2 } };
/** Long enough for time-outs and leases to expire during the episode. */
export const LONG_EPISODE: EpisodeRange = { shortestMicros: 2_000_000, longest: { numerator: 2, denominator: 3 } };

/** Most of the chaos phase. For faults that need a rare event, such as a disk read. */
export const LASTING_EPISODE: EpisodeRange = { shortestMicros: 25_000_000, longest: { numerator: 9, denominator: 10 } };

/** For a test that does its work first, and then waits for most of its time. */
export const early = (range: EpisodeRange): EpisodeRange => ({ ...range, fromStart: { numerator: 1, denominator: 2 } });

/** Shrinking stops at this length of an episode. */
const EPISODE_MICROS_SHRUNK = 1_000;
const RATE_DENOMINATOR = 1_000;
const RATE_DENOMINATOR_MAX = 1_000_000;
/** Longest list in a stored case. */
export const MEMBERS_MAX = 10_000;
const NOT_ALLOWED = 'the budget does not permit this fault; call its `allowed` before `draw`';

/** `draw`, `shrink` and `check` of a fault with an episode and these fields. */
export function parameters<F extends Readonly<Record<string, Field<TraceValue>>>>(
  fields: F,
  range: EpisodeRange = ANY_EPISODE,
): Pick<Fault<Drawn<F> & FaultParams>, 'draw' | 'shrink' | 'check'> {
  type Params = Drawn<F> & FaultParams;
  const named = Object.entries(fields);
  return {
    draw(random, budget) {
      const drawn: Record<string, TraceValue> = { ...drawEpisode(random.fork('episode'), budget, range) };
      for (const [name, field] of named) drawn[name] = field.draw(random.fork(name), budget);
      // `Params` is derived from the same fields that filled the record.
      return drawn as unknown as Params;
    },
    *shrink(params) {
      for (const episode of shrinkEpisode(params)) yield { ...params, ...episode };
      for (const [name, field] of named) {
        for (const value of field.shrink(params[name] ?? null)) yield { ...params, [name]: value };
      }
    },
    check(params) {
      const wrong = checkEpisode(params);
      if (wrong !== undefined) return wrong;
      for (const [name, field] of named) {
        const wanted = field.check(params[name]);
        if (wanted !== undefined) return `${name} must be ${wanted}, not ${shown(params[name])}`;
      }
      const known = new Set(['startMicros', 'durationMicros', ...Object.keys(fields)]);
      const unknown = Object.keys(params).find((name) => !known.has(name));
      return unknown === undefined ? undefined : `${unknown} is no parameter; there are ${[...known].join(', ')}`;
    },
  };
}

/** True with this probability. */
export const happens = ({ numerator, denominator }: Rate, random: Random): boolean => random.chance(numerator, denominator);

interface OfNode {
  readonly node: NodeId;
  readonly isFromClient?: boolean;
}

/** Whether a fault on these servers applies to this event: it is one of theirs, or it comes from a client. */
export const concerns = (event: OfNode, nodes: readonly NodeId[]): boolean => nodes.includes(event.node) || event.isFromClient === true;

/** Whether a fault hits this event: it concerns `nodes`, and the draw with probability `rate` succeeds. */
export const hits = (event: OfNode, params: { readonly nodes: readonly NodeId[]; readonly rate: Rate }, random: Random): boolean =>
  concerns(event, params.nodes) && happens(params.rate, random);

/** An integer for which every order of magnitude is equally likely: 1 ms is as likely as 1 s. */
function drawMagnitude(random: Random, min: number, max: number): number {
  let octaves = 0;
  while (Math.max(1, min) * 2 ** (octaves + 1) <= max) octaves++;
  const low = Math.max(1, min) * 2 ** random.between(0, octaves);
  return random.between(Math.max(min, Math.min(low, max)), Math.min(low * 2, max));
}

/** A probability between two values per mille, both inclusive. */
export function rate(perMilleMin: number, perMilleMax: number): Field<Rate> {
  return {
    draw: (random) => ({ numerator: drawMagnitude(random, perMilleMin, perMilleMax), denominator: RATE_DENOMINATOR }),
    *shrink(value) {
      for (const numerator of smaller(value.numerator, 1)) yield { ...value, numerator };
    },
    check(value) {
      const wanted = 'a rate {numerator, denominator} of integers with 0 <= numerator <= denominator, 1 <= denominator';
      if (!isRecord(value)) return wanted;
      const { numerator, denominator } = value;
      const right = isInteger(denominator, 1, RATE_DENOMINATOR_MAX) && isInteger(numerator, 0, denominator);
      return right ? undefined : wanted;
    },
  };
}

/** The strength of a fault, such as microseconds of delay or the number of copies. Shrinking lowers it. 0 is valid in a file: no effect. */
export function amount(min: number, max: number): Field<number> {
  return {
    draw: (random) => drawMagnitude(random, min, max),
    shrink: (value) => smaller(value, min),
    check: (value) => (isInteger(value, 0, max) ? undefined : `an integer from 0 to ${max}`),
  };
}

/** A number that does not measure the strength of a fault, such as a period or bytes a second. Shrinking keeps it. */
export function setting(min: number, max: number): Field<number> {
  return {
    draw: (random) => drawMagnitude(random, min, max),
    shrink: () => [],
    check: (value) => (isInteger(value, min, max) ? undefined : `an integer from ${min} to ${max}`),
  };
}

/** An amount from 1 to what the budget permits, and at most `limit`. `Fault.allowed` must return false when the budget permits none. */
export function amountWithin(limit: number, allowed: (budget: Budget) => number): Field<number> {
  return {
    draw(random, budget) {
      const most = Math.min(limit, allowed(budget));
      if (most < 1) throw new RangeError(NOT_ALLOWED);
      return drawMagnitude(random, 1, most);
    },
    shrink: (value) => smaller(value, 1),
    check: (value) => (isInteger(value, 0, limit) ? undefined : `an integer from 0 to ${limit}`),
  };
}

/** Like `amountWithin`, positive or negative. */
export function signedAmountWithin(limit: number, allowed: (budget: Budget) => number): Field<number> {
  const size = amountWithin(limit, allowed);
  return {
    draw: (random, budget) => size.draw(random, budget) * (random.chance(1, 2) ? 1 : -1),
    *shrink(value) {
      for (const next of smaller(Math.abs(value), 1)) yield value < 0 ? -next : next;
    },
    check: (value) => (isInteger(value, -limit, limit) ? undefined : `an integer from ${-limit} to ${limit}`),
  };
}

/** One of these values. Shrinking keeps it. */
export function oneOf<T extends string | number | boolean>(...values: readonly T[]): Field<T> {
  return {
    draw: (random) => random.pick(values),
    shrink: () => [],
    check: (value) => (values.some((one) => one === value) ? undefined : `one of ${values.join(', ')}`),
  };
}

/** The roles that faults can target. See `Convergence.role` of the scenarios. */
export const ROLES = ['lease-holder', 'primary'] as const;

/** Whether a fault hits its drawn nodes or the holder of a role. The parameter is called `aim` in stored cases. */
export const nodesOrRole = oneOf('nodes', ...ROLES);

/** `Fault.target` of faults with the fields `nodes` and `aim`. Losing the node that leads is harder for a cluster than losing any other. */
export function resolveTarget<Params extends { readonly nodes: readonly NodeId[]; readonly aim: string }>(
  params: Params,
  roleOf: RoleOf,
): Params {
  const holder = params.aim === 'nodes' ? undefined : roleOf(params.aim);
  return holder === undefined ? params : { ...params, nodes: [holder] };
}

/** From `least` to `most` servers among `among`. `Fault.allowed` must return false when the budget permits fewer than `least`. */
export function servers(
  most: (budget: Budget) => number = (budget) => budget.nodes.length,
  least = 1,
  among: (budget: Budget) => readonly NodeId[] = (budget) => budget.nodes,
): Field<readonly NodeId[]> {
  return nodeNames((random, budget) => {
    const all = among(budget);
    const bound = Math.min(most(budget), all.length);
    if (bound < least) throw new RangeError(NOT_ALLOWED);
    return inOrder(all, random.shuffle(all).slice(0, random.between(least, bound)));
  }, least);
}

/** Servers that see the fault of an external service: in three of four draws all of them. */
export function callers(): Field<readonly NodeId[]> {
  const some = servers();
  return { ...some, draw: (random, budget) => (random.chance(3, 4) ? budget.nodes : some.draw(random, budget)) };
}

/** Servers whose disks may lie. `most` is a further upper bound. */
export const serversWithLyingDisks = (most: (budget: Budget) => number = lyingDisksMax, least = 1): Field<readonly NodeId[]> =>
  servers(
    (budget) => Math.min(lyingDisksMax(budget), most(budget)),
    least,
    (budget) => budget.lyingDisks ?? budget.nodes,
  );

/** For `servers`: as many as may be down at once. */
export const downMax = (budget: Budget): number => budget.downMax;
const lyingDisksMax = (budget: Budget): number => budget.lyingDisksMax;
/** For `servers`: a single one. */
export const single = (): number => 1;

/** Some servers, clients and the database; in one of four draws all of them. */
export function addresses(): Field<readonly NodeId[]> {
  return nodeNames((random, budget) => {
    const all = allAddresses(budget);
    if (random.chance(1, 4)) return all;
    return inOrder(all, random.shuffle(all).slice(0, random.between(1, all.length)));
  });
}

/** The address of the simulated database, unless a host of the scenario has that name: what happens to the one then happens to both. */
export const databaseOf = ({ nodes, clients = [] }: Pick<Budget, 'nodes' | 'clients'>): readonly NodeId[] =>
  [...nodes, ...clients].includes(DATABASE_ADDRESS) ? [] : [DATABASE_ADDRESS];

/** The addresses of all servers, the database and all clients, in a fixed order. */
export const allAddresses = (budget: Budget): readonly NodeId[] => [...budget.nodes, ...databaseOf(budget), ...(budget.clients ?? [])];

/** Whether one of these addresses sends or receives the message. */
export const touches = (packet: { readonly from: NodeId; readonly to: NodeId }, among: readonly NodeId[]): boolean =>
  among.includes(packet.from) || among.includes(packet.to);

/** A list of at least `least` names. Shrinking removes members. */
export function nodeNames(draw: (random: Random, budget: Budget) => readonly NodeId[], least = 1): Field<readonly NodeId[]> {
  return { draw, shrink: (value) => fewer(value, least), check: (value) => checkNames(value, least) };
}

/** What a list of names should have been, or undefined when it is valid. */
export function checkNames(value: TraceValue | undefined, least: number): string | undefined {
  const right =
    Array.isArray(value) &&
    value.length >= least &&
    value.length <= MEMBERS_MAX &&
    value.every((name) => typeof name === 'string' && name !== '') &&
    new Set(value).size === value.length;
  return right ? undefined : `a list of at least ${least} different node names`;
}

/** Shorter lists: the first `least` members, each half, and the list without one member. */
export function* fewer<T>(list: readonly T[], least: number): Iterable<readonly T[]> {
  const sizes = new Set([least, Math.ceil(list.length / 2)]);
  for (const size of sizes) if (size >= least && size < list.length) yield list.slice(0, size);
  const half = Math.floor(list.length / 2);
  if (half >= least && half > 0 && half < list.length) yield list.slice(half, half * 2);
  if (list.length - 1 < least || list.length <= 2) return;
  for (let i = 0; i < list.length; i++) yield [...list.slice(0, i), ...list.slice(i + 1)];
}

/** Smaller integers: `least`, the middle between it and the value, and the value less a quarter of the distance. */
function* smaller(value: number, least: number): Iterable<number> {
  if (value <= least) return;
  const seen = new Set<number>();
  for (const next of [least, least + Math.floor((value - least) / 2), value - Math.ceil((value - least) / 4)]) {
    if (next < value && !seen.has(next)) yield next;
    seen.add(next);
  }
}

function isInteger(value: TraceValue | undefined, min: number, max: number): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max;
}

/** The chosen items in the order of the whole list, so that equal choices are equal lists. */
export const inOrder = <T>(all: readonly T[], chosen: readonly T[]): readonly T[] => all.filter((item) => chosen.includes(item));

function drawEpisode(random: Random, budget: Budget, range: EpisodeRange): Episode {
  const part = Math.floor((budget.chaosMicros * range.longest.numerator) / range.longest.denominator);
  const longest = Math.max(1, Math.min(part, range.atMost?.(budget) ?? part));
  const durationMicros = drawMagnitude(random, Math.min(range.shortestMicros, longest), longest);
  const isFirst = range.fromStart !== undefined && happens(range.fromStart, random.fork('first'));
  return { startMicros: isFirst ? 0 : random.between(0, budget.chaosMicros - durationMicros), durationMicros };
}

/** The two halves of the episode: often only one of them is needed for a failure. */
function* shrinkEpisode({ startMicros, durationMicros }: Episode): Iterable<Episode> {
  if (durationMicros <= EPISODE_MICROS_SHRUNK) return;
  const half = Math.floor(durationMicros / 2);
  yield { startMicros, durationMicros: half };
  yield { startMicros: startMicros + (durationMicros - half), durationMicros: half };
}

function checkEpisode(params: FaultParams): string | undefined {
  for (const name of ['startMicros', 'durationMicros'] as const) {
    if (!isInteger(params[name], 0, Number.MAX_SAFE_INTEGER)) return `${name} must be an integer from 0, not ${shown(params[name])}`;
  }
  return undefined;
}

const isRecord = (value: TraceValue | undefined): value is { readonly [key: string]: TraceValue } =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const shown = (value: TraceValue | undefined): string => (value === undefined ? 'absent' : JSON.stringify(value).slice(0, 80));
