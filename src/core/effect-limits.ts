/** What a system claims to survive: the options `onlyEffects` and `withoutEffects`, their checks, and the effects that they allow. */
import { FAULT_EFFECTS, type FaultEffect, isFaultEffect } from './fault-effects.js';
import { nearest } from './nearest.js';
import type { NodeId } from './ports.js';
import { UsageError } from './usage-error.js';

/**
 * Effects of faults for all hosts, or by the name of a host. The list under `'*'` applies to every host, in addition to its own.
 * @example
 * const withoutEffects: HostEffects = { '*': ['clock'], cache: ['kill', 'shutdown'] };
 */
export type HostEffects = readonly FaultEffect[] | Readonly<Record<string, readonly FaultEffect[]>>;

/** The options `onlyEffects` and `withoutEffects` as a case stores them, by host. */
export interface EffectLimits {
  readonly only: Readonly<Record<string, readonly FaultEffect[]>>;
  readonly without: Readonly<Record<string, readonly FaultEffect[]>>;
}

type ByHost = EffectLimits['only'];

const EVERY_HOST = '*';

/** These happen only together with one of the listed effects. */
const CARRIERS: readonly (readonly [FaultEffect, readonly FaultEffect[]])[] = [
  ['vanish', ['kill']],
  ['unsynced-loss', ['kill', 'io-error']],
];

const listOf = (byHost: ByHost, host: NodeId): readonly FaultEffect[] | undefined =>
  Object.hasOwn(byHost, host) ? byHost[host] : undefined;

const lists = (byHost: ByHost, host: NodeId, effect: FaultEffect): boolean =>
  listOf(byHost, host)?.includes(effect) === true || listOf(byHost, EVERY_HOST)?.includes(effect) === true;

/**
 * Whether faults may have an effect that concerns all these hosts, such as both ends of a message. Hosts that `only` names decide before
 * `'*'` does. Otherwise no host could be the only one that is partitioned.
 */
export function allowsEffect(limits: EffectLimits | undefined, effect: FaultEffect, hosts: readonly NodeId[]): boolean {
  if (limits === undefined) return true;
  const { only, without } = limits;
  if ([EVERY_HOST, ...hosts].some((host) => lists(without, host, effect))) return false;
  const named = hosts.filter((host) => listOf(only, host) !== undefined);
  return named.length > 0 ? named.every((host) => lists(only, host, effect)) : (listOf(only, EVERY_HOST)?.includes(effect) ?? true);
}

export const namedHosts = ({ only, without }: EffectLimits): readonly NodeId[] =>
  Object.keys({ ...only, ...without }).filter((host) => host !== EVERY_HOST);

/** Whether some host may get the effect, including one that is not known yet. */
export const allowsAnywhere = (limits: EffectLimits | undefined, effect: FaultEffect): boolean =>
  limits === undefined || [EVERY_HOST, ...namedHosts(limits)].some((host) => allowsEffect(limits, effect, [host]));

/** Undefined if neither option is given. Throws UsageError for a wrong value. */
export function effectLimitsOf(
  owner: string,
  { onlyEffects, withoutEffects }: { readonly onlyEffects?: HostEffects; readonly withoutEffects?: HostEffects },
): EffectLimits | undefined {
  if (onlyEffects === undefined && withoutEffects === undefined) return undefined;
  const only = byHostOf(`${owner}: onlyEffects`, onlyEffects);
  for (const host of Object.keys(only)) {
    for (const [effect, carriers] of CARRIERS) {
      if (listOf(only, host)?.includes(effect) !== true) continue;
      const sharers = host === EVERY_HOST ? Object.keys(only) : [host];
      if (sharers.some((one) => carriers.some((carrier) => lists(only, one, carrier)))) continue;
      throw new UsageError(`${owner}: onlyEffects has '${effect}', which never happens alone; add '${carriers.join("' or '")}'`);
    }
  }
  return { only, without: byHostOf(`${owner}: withoutEffects`, withoutEffects) };
}

function byHostOf(option: string, given: unknown): ByHost {
  if (given === undefined) return {};
  const entries = Array.isArray(given) ? [[EVERY_HOST, given] as const] : isPlainObject(given) ? Object.entries(given) : undefined;
  if (entries === undefined || entries.some(([, effects]) => !Array.isArray(effects))) {
    throw new UsageError(
      `${option} must be an array such as ['kill', 'shutdown'], or such arrays by host, as in { cache: ['kill'] }, not ${JSON.stringify(given)}`,
    );
  }
  return Object.fromEntries(entries.map(([host, effects]) => [host, (effects as unknown[]).map((name) => effectOf(option, name))]));
}

const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Object.prototype.toString.call(value) === '[object Object]';

function effectOf(option: string, name: unknown): FaultEffect {
  if (typeof name === 'string' && isFaultEffect(name)) return name;
  const text = String(name);
  const near = nearest(text, FAULT_EFFECTS);
  const all = `the effects are ${FAULT_EFFECTS.join(', ')}`;
  const remedy = text.includes('/') ? `ids of faults belong in faults or withoutFaults, and ${all}` : all;
  throw new UsageError(`${option} has '${text}', which is no effect; ${near === '' ? remedy : `did you mean ${near}?`}`);
}
