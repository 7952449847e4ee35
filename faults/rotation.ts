/**
 * Chooses steps for a cluster: one server after another is cut off, each until the next one is. So a majority always goes on, and the server
 * that returns knows something that the others do not. The next to go is one that has just learnt that a peer has accepted its news, as a
 * candidate does that wins, or a leader whose entry has one more copy. Consensus fails only after several such turns in a row.
 */
import type { CompanionFault } from '../src/core/fault.js';
import type { Micros, NodeId, Random } from '../src/core/ports.js';
import type { Step, StepContext } from '../src/core/steps.js';
import { AT_ONCE_MICROS, faultOfAction } from './step-actions.js';

export interface RotationLimits {
  readonly nodes: readonly NodeId[];
  /** Chance that accepted news cut their sender off. */
  readonly oneIn: number;
  readonly hitsMax: number;
  readonly stepsMax: number;
  readonly longestMicros: Micros;
}

/** Chances before a sync: that its server is cut off before it tells anybody, and that it loses power. */
const [UNTOLD_ONE_IN, POWER_LOSS_ONE_IN] = [20, 7];
/** At each step of the server that is cut off. It then returns without the role that it had. */
const RESTART_ONE_IN = 20;
/** An isolation outlasts a few elections. Their timeout may be a count of ticks, which no timer shows. */
const ELECTION_MICROS_MIN: Micros = 1_000_000;

export class Rotation {
  readonly #limits: RotationLimits;
  readonly #losesPower: boolean;
  readonly #random: Random;
  readonly #context: StepContext;
  /** By server: who sent its latest message. Empty while it starts. */
  readonly #senders = new Map<NodeId, NodeId>();
  #out: { readonly host: NodeId; readonly untilMicros: Micros; hasRestarted: boolean } | undefined;
  /** The server that is cut off when it has heard from this peer. */
  #next: { readonly host: NodeId; readonly peer: NodeId } | undefined;
  /** Of the labels of replies. */
  readonly #counts = new Map<string, number>();
  #steps = 0;
  #hits = 0;

  constructor(limits: RotationLimits, losesPower: boolean, random: Random, context: StepContext) {
    this.#limits = limits;
    this.#losesPower = losesPower;
    this.#random = random;
    this.#context = context;
  }

  choose(step: Step): CompanionFault | undefined {
    const { nodes, oneIn, hitsMax, stepsMax } = this.#limits;
    const { host, operation, previous, atMicros } = step;
    if (this.#hits >= hitsMax || !nodes.includes(host) || ++this.#steps > stepsMax) return undefined;
    if (previous === undefined) this.#senders.delete(host);
    if (operation.kind === 'receive') this.#senders.set(host, operation.peer);
    else if (operation.kind === 'timer' && !this.#senders.has(host)) this.#senders.set(host, host);
    const [sender, random, out] = [this.#senders.get(host), this.#random, this.#out];
    if (sender === undefined) return undefined;
    if (this.#next?.host === host && previous?.kind === 'receive' && previous.peer === this.#next.peer) return this.#cutOff(step);
    if (out?.host === host && atMicros < out.untilMicros) {
      const restart = out.hasRestarted ? undefined : this.#losePower(host, RESTART_ONE_IN);
      out.hasRestarted ||= restart !== undefined;
      return restart;
    }
    const next = sender !== host && nodes.includes(sender) ? { host: sender, peer: host } : this.#next;
    if (operation.kind === 'send' && operation.peer === sender && this.#acceptsNews(step) && random.chance(1, oneIn)) this.#next = next;
    if (operation.kind !== 'disk' || !operation.verb.startsWith('sync')) return undefined;
    if (random.chance(1, UNTOLD_ONE_IN)) return this.#cutOff(step);
    const loss = this.#losePower(host, POWER_LOSS_ONE_IN);
    // The sender may already rely on what is lost now.
    if (loss !== undefined && random.chance(1, 2)) this.#next = next;
    return loss;
  }

  /** A reply follows a write, or is of a kind that is still rare, as in a cluster without disks. */
  #acceptsNews({ previous, step }: Step): boolean {
    if (previous?.kind !== 'receive') return previous?.kind === 'disk';
    const count = (this.#counts.get(step) ?? 0) + 1;
    this.#counts.set(step, count);
    return count <= 2 * (this.#hits + 1);
  }

  #cutOff({ host, atMicros }: Step): CompanionFault | undefined {
    this.#next = undefined;
    if (this.#context.allows?.('partition', host) === false) return undefined;
    const { longestMicros } = this.#limits;
    const electionMicros = Math.max(ELECTION_MICROS_MIN, ...this.#context.timeouts().filter((micros) => micros < longestMicros));
    const durationMicros = Math.min(longestMicros, this.#random.between(3 * electionMicros, 5 * electionMicros));
    this.#out = { host, untilMicros: atMicros + durationMicros, hasRestarted: false };
    this.#hits++;
    return { ...faultOfAction(host, { action: 'isolate', durationMicros }), untilNext: true };
  }

  #losePower(host: NodeId, oneIn: number): CompanionFault | undefined {
    if (this.#context.allows?.('kill', host) === false) return undefined;
    if (!this.#losesPower || !this.#random.chance(1, oneIn) || !this.#context.mayFall(host)) return undefined;
    this.#hits++;
    return faultOfAction(host, { action: 'power-loss', durationMicros: AT_ONCE_MICROS });
  }
}
