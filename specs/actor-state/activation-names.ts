/** Finds the activation that an event belongs to. An event that fits none gets an instance of its own, in which the spec allows no step. */
import type { NodeId } from '../../src/core/ports.js';
import { type BodyOf } from '../projection.js';

export const ACTIVATION_TYPES = [
  'activate.start',
  'activate.load',
  'activate.done',
  'activate.fail',
  'activate.drop',
  'invoke.start',
  'invoke.end',
  'kv.write',
  'kv.clear',
  'kv.read',
  'commit.start',
  'commit.done',
  'commit.fenced',
  'commit.conflict',
  'commit.unknown',
  'commit.resolved',
  'rollback',
  'deactivate.start',
  'deactivate.done',
] as const;

/** An actor in the running process of a node. */
interface Local {
  /** The instance of each token. */
  readonly instances: Map<number, string>;
  /** The token of each commit that has no result yet. */
  readonly commits: Map<string, number>;
  /** The token with which the newest activation has loaded the actor, if it has. */
  loaded: number | undefined;
}

export class ActivationNames {
  readonly #nodes = new Map<NodeId, Map<string, Local>>();

  static of(actor: string, token: number, node: NodeId): string {
    return `${actor} with token ${token} on ${node}`;
  }

  /** Undefined for an activation that has not loaded the actor, which is no step. */
  instanceOf(body: BodyOf<(typeof ACTIVATION_TYPES)[number] | 'kv.list'>, node: NodeId): string | undefined {
    const actors = this.#nodes.getOrInsertComputed(node, () => new Map<string, Local>());
    const local = actors.getOrInsertComputed(body.actor, (): Local => ({ instances: new Map(), commits: new Map(), loaded: undefined }));
    let token: number | undefined;
    switch (body.type) {
      case 'activate.start':
        local.loaded = undefined;
        return undefined;
      case 'activate.fail':
        token = local.loaded;
        break;
      case 'activate.load':
        token = local.loaded = body.token;
        break;
      case 'commit.start':
        token = body.token;
        local.commits.set(body.commit, token);
        break;
      case 'commit.done':
      case 'commit.fenced':
      case 'commit.conflict':
      case 'commit.unknown':
      case 'commit.resolved':
        token = local.commits.get(body.commit);
        if (token === undefined || ('token' in body && body.token !== token)) return `${body.actor} with commit ${body.commit} on ${node}`;
        if (body.type !== 'commit.unknown' && body.type !== 'commit.resolved') local.commits.delete(body.commit);
        break;
      default:
        token = body.token;
    }
    if (token === undefined) return undefined;
    const instance = local.instances.get(token) ?? ActivationNames.of(body.actor, token, node);
    local.instances.set(token, instance);
    return instance;
  }

  /** The process of this node has ended. Returns the instances that it had. */
  ended(node: NodeId): readonly string[] {
    const actors = [...(this.#nodes.get(node)?.values() ?? [])];
    this.#nodes.delete(node);
    return actors.flatMap(({ instances }) => [...instances.values()]);
  }
}
