/**
 * Every server sees a majority, and no two servers see the same one (Jepsen's "majorities ring"). The servers form a ring and see only
 * their nearest neighbours, as many as a majority needs. Three servers form a line instead, whose ends do not see each other.
 */
import type { NodeId } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { nodeNames, parameters } from '../parameters.js';

const SERVERS_MIN = 3;

/** Whether two places in a ring of `size` servers are too far apart to see each other. */
function tooFar(a: number, b: number, size: number): boolean {
  const distance = Math.abs(a - b);
  if (size === SERVERS_MIN) return distance === 2;
  const majority = Math.floor(size / 2) + 1;
  return Math.min(distance, size - distance) > Math.ceil((majority - 1) / 2);
}

const ring = nodeNames((random, budget) => random.shuffle(budget.nodes), SERVERS_MIN);

export const majoritiesRing = judging('packet', {
  id: 'network/majorities-ring',
  summary: 'Every server reaches a majority, but each server a different one',
  needs: ['network'],
  effects: ['partition'],
  core: true,
  allowed: (budget) => budget.nodes.length >= SERVERS_MIN,
  ...parameters({ ring }),
  judge(packet, params) {
    const place = (node: NodeId): number => params.ring.indexOf(node);
    const [from, to] = [place(packet.from), place(packet.to)];
    return from >= 0 && to >= 0 && tooFar(from, to, params.ring.length) ? { kind: 'drop' } : undefined;
  },
});
