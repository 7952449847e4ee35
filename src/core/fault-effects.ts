/** What faults do to a system, in the words of reports. Many faults share an effect, and one fault may have several. */
import { isPlannedNeed } from './planned-needs.js';

/** From mild to severe. The names are part of stored storms and of the ids of accepted groups, so they never change. */
export const FAULT_EFFECTS = [
  'delay',
  'short-io',
  'duplicate',
  'message-loss',
  'connection-error',
  'service-error',
  'partition',
  'pause',
  'shutdown',
  'other-settings',
  'kill',
  'vanish',
  'clock',
  'io-error',
  'unsynced-loss',
  'bad-data',
  'disk-damage',
] as const;

/** What a fault does to a system, such as `kill` or `partition`. The list of faults has all names. */
export type FaultEffect = (typeof FAULT_EFFECTS)[number];

/** Each follows "needs". */
export const EFFECT_WORDS: Readonly<Record<FaultEffect, string>> = {
  delay: 'a delay',
  'short-io': 'a partial read or write',
  duplicate: 'a duplicated message',
  'message-loss': 'a lost message',
  'connection-error': 'a failed connection',
  'service-error': 'an error of a database or service',
  partition: 'a partition',
  pause: 'a paused process',
  shutdown: 'a graceful shutdown',
  'other-settings': 'a server with other settings',
  kill: 'a killed process',
  vanish: 'a peer that vanishes without closing its connections',
  clock: 'a wrong clock',
  'io-error': 'a failed I/O call',
  'unsynced-loss': 'the loss of unsynced data',
  'bad-data': 'a damaged message or response',
  'disk-damage': 'damage to stored data',
};

/** A fault can happen without these: a crash is then a mere `kill`, and a slow shutdown is not cut short. See `disabled` of a run. */
export const SIDE_EFFECTS: readonly FaultEffect[] = ['kill', 'vanish', 'unsynced-loss'];

/** The effects of a fault without its side effects. `kill` is a side effect only of a shutdown. */
export function mainEffects<Effect extends string>(effects: readonly Effect[]): readonly Effect[] {
  const isSide = (effect: string): boolean =>
    effect === 'kill' ? effects.some((one) => one === 'shutdown') : SIDE_EFFECTS.some((side) => side === effect);
  return effects.every(isSide) ? effects : effects.filter((effect) => !isSide(effect));
}

/** Each makes a request or a message late or lost, and harms nothing else. A bug that one of them shows usually shows with the others. */
export const OUTAGES: readonly FaultEffect[] = ['delay', 'message-loss', 'connection-error', 'service-error', 'partition', 'pause'];

/** Of a machine whose kernel dies with its process, and whose peers are told. */
export const CRASH: readonly FaultEffect[] = ['kill', 'unsynced-loss'];
export const POWER_LOSS: readonly FaultEffect[] = ['kill', 'vanish', 'unsynced-loss'];
/** A process that does not stop in time crashes. */
export const SHUTDOWN: readonly FaultEffect[] = ['shutdown', ...CRASH];

export const isFaultEffect = (name: string): name is FaultEffect => Object.hasOwn(EFFECT_WORDS, name);

/** The id of a fault that declares no effects stands for them, and counts as the most severe. An absence is milder than any fault. */
export function severityOf(effect: string): number {
  if (isPlannedNeed(effect)) return -1;
  return isFaultEffect(effect) ? FAULT_EFFECTS.indexOf(effect) : FAULT_EFFECTS.length;
}

export const mildestFirst = (effects: Iterable<string>): readonly string[] =>
  [...new Set(effects)].sort().sort((a, b) => severityOf(a) - severityOf(b));
