/** The replaceable parts of membership. */
import type { NodeId } from '../../core/ports.js';
import type { NodeAccess } from '../node-service.js';
import type { Rpc } from '../calls/rpc.js';
import type { Runtime } from '../runtime.js';
import { type ElectionParts, type ElectPrimary, electPrimary, hasMajority } from './changes.js';
import { type FailOver, failOver, type FailoverParts, mayReplace } from './failover.js';
import { JOIN, wasAccepted } from './messages.js';
import { type TakeOver, takeOver } from './takeover.js';

/** Asks seed nodes for admission, in this order. Returns the one that admitted this node. */
export type AskSeeds = (runtime: Runtime, rpc: Rpc, seeds: readonly NodeId[], stopped: () => boolean) => Promise<NodeId | undefined>;

/** A seed that does not answer within the time of a heartbeat holds up nobody: the next one is asked too. */
const askSeeds: AskSeeds = async ({ config, emitter, node, incarnation, platform }, rpc, seeds, stopped) => {
  emitter.assert(!seeds.includes(node) && new Set(seeds).size === seeds.length, 'a node asks each other seed once');
  let admittedBy: NodeId | undefined;
  let admit = (): void => {};
  const admitted = new Promise<void>((resolve) => {
    admit = resolve;
  });
  const ask = async (seed: NodeId): Promise<void> => {
    emitter.assert(admittedBy === undefined && !stopped(), 'a node that is admitted or stopping asks no further seed');
    const reply = await rpc.request(seed, JOIN, { life: incarnation }, config.forwardMicros);
    if (reply.kind !== 'reply' || !wasAccepted(reply.body)) return;
    admittedBy ??= seed;
    emitter.assert(seeds.includes(admittedBy), 'a seed has admitted the node');
    admit();
  };
  const asked: Promise<void>[] = [];
  for (const seed of seeds) {
    if (stopped() || admittedBy !== undefined) return admittedBy;
    const answered = ask(seed);
    asked.push(answered);
    await Promise.race([answered, admitted, platform.clock.sleep(config.heartbeatMicros)]);
  }
  await Promise.race([admitted, Promise.all(asked)]);
  return admittedBy;
};

/** Handles a heartbeat from an incarnation that was failed or has left. `change` is a name for a change of the view. */
export type OnLateHeartbeat = (runtime: Runtime, change: string, late: { readonly node: NodeId; readonly life: number }) => Promise<void>;

/** Ignores it: that node reads the view and learns of its failure. */
const onLateHeartbeat: OnLateHeartbeat = () => Promise.resolve();

/** Handles the failure of this node by other members. Returns whether the node has registered a new incarnation. */
export type AfterOwnFailure = (access: NodeAccess) => Promise<boolean>;

/** Gives up all actors and registers a new incarnation. */
const afterOwnFailure: AfterOwnFailure = async ({ runtime, rejoin }) => {
  const nodeLife = runtime.incarnation;
  const { actors, registered } = await rejoin();
  runtime.emitter.emit({ type: 'member.deposed', nodeLife, actors });
  return registered;
};

export interface MembershipParts extends ElectionParts, FailoverParts {
  readonly askSeeds: AskSeeds;
  readonly takeOver: TakeOver;
  readonly electPrimary: ElectPrimary;
  readonly failOver: FailOver;
  readonly onLateHeartbeat: OnLateHeartbeat;
  readonly afterOwnFailure: AfterOwnFailure;
}

export const membershipParts: MembershipParts = {
  askSeeds,
  takeOver,
  hasMajority,
  electPrimary,
  failOver,
  mayReplace,
  onLateHeartbeat,
  afterOwnFailure,
};
