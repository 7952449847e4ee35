/**
 * Plays counterexamples of KelpieActorState: one actor on one node executes an invocation step by step. A second node can take the actor
 * over.
 */
import { KelpieNode } from '../../src/kelpie/node.js';
import { databaseErrorCode, type Micros, type NodeId, type Platform } from '../../src/core/ports.js';
import { Caller, directedActors, type Turn, TURNS } from './directed-actor.js';
import { commits, type Director, refusal, emits, type EventBody } from './director.js';
import type { Playback, Player } from './counterexample.js';
import { nodeNames } from './stage.js';
import { SECOND } from '../../src/core/time.js';
import type { CounterexampleStep } from '../../src/core/counterexample.js';

const [NODE, OTHER] = nodeNames(2) as readonly [NodeId, NodeId];
const LEASE_MICROS: Micros = 4 * SECOND;
const IDLE_MICROS: Micros = 1 * SECOND;

const CONFIG = {
  leaseMicros: LEASE_MICROS,
  leaseRenewMicros: SECOND,
  leaseGraceMicros: 200_000,
  leaseSkewMicros: 100_000,
  idleMicros: IDLE_MICROS,
  nodeListMicros: 0,
} as const;

/** Actions that end an invocation. */
const ENDS: ReadonlySet<string> = new Set(['Fail', 'CommitSend', 'InvokeEnd', 'Drop', 'Crash']);

class ActorStatePlayback implements Playback {
  readonly #director: Director;
  readonly #caller: Caller;
  readonly #other: Caller;

  constructor(director: Director, caller: Caller, other: Caller) {
    this.#director = director;
    this.#caller = caller;
    this.#other = other;
  }

  async take(step: CounterexampleStep, ahead: readonly CounterexampleStep[]): Promise<string> {
    const { action } = step;
    const director = this.#director;
    switch (action.name) {
      case 'Claim':
        // A heartbeat is due, whose commit must not get a verdict that is meant for the actor's.
        await director.sleep(SECOND / 5);
        return 'nothing is stored of the actor';
      case 'Activated':
        return 'the actor has no hook';
      case 'Activate': {
        const turns = nextInvocation(ahead);
        if (turns === undefined) this.#caller.look();
        else this.#play(turns);
        await this.#until('activate.load');
        return `a call reaches ${NODE}, which claims and loads the actor`;
      }
      case 'InvokeStart':
        // The first invocation was sent with the call that activated the actor.
        if (this.#caller.idle) this.#play(nextInvocation([step, ...ahead]) ?? []);
        await this.#until('invoke.start');
        return 'the call is served, and waits before its first change';
      case 'SetState':
        await this.#turn();
        return 'it changes the state in memory';
      case 'PutKv':
        await this.#turn();
        await this.#until('kv.write');
        return 'it writes a key';
      case 'Fail':
        await this.#turn();
        return 'it throws';
      case 'InvokeEnd':
        director.gate(NODE, 'reads');
        await this.#until('invoke.end');
        return 'the invocation ends without a change';
      case 'CommitSend': {
        const lost = ahead.findIndex((later) => later.action.name === 'CommitUnknown');
        const applied = ahead.findIndex((later) => later.action.name === 'CommitApply');
        if (lost >= 0) {
          const verdict = { kind: 'fail', code: databaseErrorCode.commitUnknownResult, applied: applied >= 0 && applied < lost } as const;
          director.answerNextCommit(NODE, verdict);
        }
        director.gate(NODE, 'reads');
        await this.#until('commit.start');
        if (lost < 0) await director.untilWaits(NODE, 'commit');
        return lost < 0
          ? 'the invocation ends, and its commit is held'
          : 'the invocation ends, and the response to its commit will be lost';
      }
      case 'CommitApply':
        director.gate(NODE, 'closed');
        director.release(NODE, 'commit');
        await director.until({ node: NODE, sees: commits, departs: refusal });
        return 'the commit is released';
      case 'CommitDone':
        await this.#until('commit.done');
        return `${NODE} learns that the commit succeeded`;
      case 'CommitUnknown':
        director.gate(NODE, 'open');
        // A runtime that treats it as a failure emits only the rollback.
        await director.untilTrue(`${NODE} does not react to the lost response`, () =>
          director.hasEmitted(NODE, emits('commit.unknown', 'commit.conflict', 'rollback')),
        );
        return `${NODE} gets no response to its commit`;
      case 'CommitFailed':
        director.gate(NODE, 'open');
        await director.until({ node: NODE, sees: emits('commit.conflict', 'commit.fenced') });
        return 'the commit is refused';
      case 'ResolvedApplied':
      case 'ResolvedLost':
        director.gate(NODE, 'open');
        await this.#until('commit.resolved');
        return `${NODE} reads whether the commit succeeded`;
      case 'Rollback':
        await director.until({
          node: NODE,
          sees: emits('rollback'),
          departs: (body) => (body.type === 'commit.resolved' && body.applied ? `${NODE} finds that the commit succeeded` : undefined),
        });
        return `${NODE} undoes the changes in memory`;
      case 'DeactivateStart':
        director.gate(NODE, 'open');
        await this.#until('deactivate.start');
        return 'no call comes until the actor is deactivated';
      case 'DeactivateDone':
        director.gate(NODE, 'open');
        await this.#until('deactivate.done');
        return 'the deactivation ends';
      case 'Crash':
        director.world.kill(NODE, 'counterexample');
        return `${NODE} is killed`;
      default:
        throw new Error(`the player lists ${action.label} among its actions, and does not play it`);
    }
  }

  async showEffects(): Promise<void> {
    const director = this.#director;
    director.releaseAll();
    await director.sleep(SECOND / 10);
    // Reads the state in memory, then from the database, and from another node.
    this.#caller.look();
    await this.#answered();
    await director.sleep(2 * IDLE_MICROS);
    this.#other.look();
    await this.#answered();
    this.#other.play(['SetState', 'PutKv']);
    this.#other.look();
    await this.#answered();
  }

  end(): void {
    this.#caller.end();
    this.#other.end();
  }

  /** Sends a call, and holds it when it is served. */
  #play(turns: readonly Turn[]): void {
    this.#director.once(NODE, emits('invoke.start'), () => this.#director.gate(NODE, 'closed'));
    this.#caller.play(turns);
  }

  /** Releases the read before the next turn, and waits for the read after it. */
  async #turn(): Promise<void> {
    const director = this.#director;
    director.gate(NODE, 'reads');
    director.once(
      NODE,
      (body) => body.type === 'kv.read' && body.key.startsWith('turn/'),
      () => director.gate(NODE, 'closed'),
    );
    await director.until({ node: NODE, sees: (body) => body.type === 'kv.read' && body.key.startsWith('turn/') });
  }

  async #until(what: EventBody['type']): Promise<void> {
    await this.#director.until({ node: NODE, sees: emits(what) });
  }

  async #answered(): Promise<void> {
    const director = this.#director;
    const deadline = director.world.now() + 20 * SECOND;
    while (director.world.now() < deadline && !(this.#caller.idle && this.#other.idle)) await director.sleep(SECOND / 100);
  }
}

/**
 * The turns of the next invocation; undefined when none begins. An invocation that the counterexample does not finish ends with a failure.
 */
function nextInvocation(ahead: readonly CounterexampleStep[]): readonly Turn[] | undefined {
  const begin = ahead.findIndex(({ action }) => action.name === 'InvokeStart');
  if (begin < 0) return undefined;
  const rest = ahead.slice(begin + 1).map(({ action }) => action.name);
  const end = rest.findIndex((name) => ENDS.has(name));
  const turns = rest.slice(0, end < 0 ? undefined : end).filter((name): name is Turn => (TURNS as readonly string[]).includes(name));
  // The actor counts its changes in both, so one that commits changes both.
  return end < 0 || rest[end] === 'Fail' ? [...turns, 'Fail'] : [...new Set<Turn>([...turns, 'SetState', 'PutKv'])];
}

export const actorStatePlayer: Player = {
  module: 'KelpieActorState',
  nodes: 2,
  actions: [
    'Claim',
    'Activate',
    'Activated',
    'InvokeStart',
    'SetState',
    'PutKv',
    'Fail',
    'InvokeEnd',
    'CommitSend',
    'CommitApply',
    'CommitDone',
    'CommitUnknown',
    'CommitFailed',
    'ResolvedApplied',
    'ResolvedLost',
    'Rollback',
    'DeactivateStart',
    'DeactivateDone',
    'Crash',
  ],
  serve: (platform: Platform) => new KelpieNode(platform, { config: CONFIG, actors: directedActors }).run(),
  begin() {
    const [caller, other] = [new Caller(NODE), new Caller(OTHER)];
    return {
      clients: [caller, other].map((one) => (platform: Platform) => one.run(platform)),
      play: (director) => new ActorStatePlayback(director, caller, other),
    };
  },
};
