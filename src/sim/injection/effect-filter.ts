/**
 * Keeps each act of a fault within the effects that the case allows. It looks at verdicts and actions, not at faults. So it also covers
 * targets that only the run finds out, faults at steps, and faults that declare nothing.
 */
import { allowsEffect, type EffectLimits, namedHosts } from '../../core/effect-limits.js';
import type { FaultEffect } from '../../core/fault-effects.js';
import { nearest } from '../../core/nearest.js';
import type { NodeId } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import type { SeamEvent, SeamVerdict } from '../../core/seams.js';
import { effectsOfVerdict } from '../../core/verdict-effects.js';
import type { SharedWorld } from './shared-world.js';

export class EffectFilter {
  readonly #limits: EffectLimits | undefined;
  readonly #disabled: ReadonlySet<string>;
  readonly #world: SharedWorld;

  /** @param disabled may name `SIDE_EFFECTS`, which all faults then lack. */
  constructor(world: SharedWorld, limits: EffectLimits | undefined, disabled: ReadonlySet<string>) {
    this.#world = world;
    this.#limits = limits;
    this.#disabled = disabled;
  }

  allows(effect: FaultEffect, hosts: readonly NodeId[]): boolean {
    return allowsEffect(this.#limits, effect, hosts);
  }

  #allowsSideEffect(effect: FaultEffect, hosts: readonly NodeId[]): boolean {
    return !this.#disabled.has(effect) && this.allows(effect, hosts);
  }

  mayLoseUnsynced(node: NodeId): boolean {
    return this.#allowsSideEffect('unsynced-loss', this.#world.hostsWith(node));
  }

  /** The verdict, its milder rest, or undefined if nothing of it is allowed. */
  verdict(event: SeamEvent, verdict: SeamVerdict, declared: readonly FaultEffect[] | undefined): SeamVerdict | undefined {
    const isAllowed = (effect: FaultEffect): boolean => this.allows(effect, this.#hostsOf(event, effect));
    if (this.#limits !== undefined && !effectsOfVerdict(event.seam, verdict, declared).every(isAllowed)) return undefined;
    const onlyFails = verdict.kind === 'fail-and-forget' && event.seam === 'disk' && !this.mayLoseUnsynced(event.node);
    return onlyFails ? { kind: 'fail', code: 'EIO' } : verdict;
  }

  /** Hosts on one machine share its network and disk. */
  #hostsOf(event: SeamEvent, effect: FaultEffect): readonly NodeId[] {
    const { hostsWith } = this.#world;
    if (event.seam === 'schedule') return event.nodes;
    if (event.seam === 'service') return [event.node, event.service];
    if (event.seam === 'packet' || event.seam === 'connection')
      return effect === 'pause' ? hostsWith(event.from) : [...hostsWith(event.from), ...hostsWith(event.to)];
    return event.seam === 'disk' && effect !== 'kill' ? hostsWith(event.node) : [event.node];
  }

  /** The world of one episode. An action that is not allowed returns false, like one that the budget forbids. */
  world(): SharedWorld {
    const world = this.#world;
    const { clock, disk, network, database } = world;
    // A host may join the machine later, and the episode must still undo what it did.
    const decided = new Map<string, boolean>();
    const onMachine = (effect: FaultEffect, node: NodeId): boolean => {
      const key = `${effect} ${node}`;
      const isAllowed = decided.get(key) ?? this.allows(effect, world.hostsWith(node));
      decided.set(key, isAllowed);
      return isAllowed;
    };
    return {
      ...world,
      kill: (node, reason, lost) => {
        if (!this.allows('kill', [node])) return false;
        const hosts = world.hostsWith(node);
        const keepsPower = lost === 'power' && !(this.#allowsSideEffect('vanish', hosts) && this.allows('kill', hosts));
        return world.kill(node, reason, keepsPower ? 'process' : lost, !this.mayLoseUnsynced(node));
      },
      stop: (node) => {
        const kill = this.mayLoseUnsynced(node) ? 'crash' : 'kill';
        return this.allows('shutdown', [node]) && world.stop(node, this.#allowsSideEffect('kill', [node]) ? kill : 'wait');
      },
      pause: (node, resumesAfter) => this.allows('pause', [node]) && world.pause(node, resumesAfter),
      reconfigure: (node, variant) => this.allows('other-settings', [node]) && world.reconfigure(node, variant),
      clock: {
        jump: (node, micros) => onMachine('clock', node) && clock.jump(node, micros),
        drift: (node, partsPerMillion) => onMachine('clock', node) && clock.drift(node, partsPerMillion),
        freeze: (node, frozen) => onMachine('clock', node) && clock.freeze(node, frozen),
      },
      disk: {
        rot: (node, bitFlips, random) => onMachine('disk-damage', node) && disk.rot(node, bitFlips, random),
        wipe: (node) => onMachine('disk-damage', node) && disk.wipe(node),
        swap: (a, b) => onMachine('disk-damage', a) && onMachine('disk-damage', b) && disk.swap(a, b),
        usedBytes: (node) => disk.usedBytes(node),
        limit: (node, bytesMax) => onMachine('io-error', node) && disk.limit(node, bytesMax),
        crashBehaviour: (node, behaviour) => onMachine('unsynced-loss', node) && disk.crashBehaviour(node, behaviour),
      },
      network: {
        limitConnections: (node, max) => onMachine('message-loss', node) && network.limitConnections(node, max),
        stray: (node) => this.allows('bad-data', [node]) && network.stray(node),
      },
      database: { stallCommits: (node, stalled) => this.allows('delay', [node]) && database.stallCommits(node, stalled) },
    };
  }
}

/** Each host that the limits name, with a caveat if this run lacks it. A misspelled one gets other faults than its author thinks. */
export function limitedHosts(
  limits: EffectLimits | undefined,
  known: readonly NodeId[],
): readonly (readonly [NodeId, Caveat | undefined])[] {
  return (limits === undefined ? [] : namedHosts(limits)).map((host) => {
    if (known.includes(host)) return [host, undefined];
    const near = nearest(host, known);
    const remedy = near === '' ? 'Use the name that the host is started with.' : `Did you mean ${near}?`;
    const text = `'onlyEffects' or 'withoutEffects' names the host '${host}', which was not started. ${remedy}`;
    return [host, { id: `effects-of-unknown-host/${host}`, text }];
  });
}
