/** Messages from one address to one other are slow, as over a bad cable. All other messages are unaffected. */
import type { NodeId } from '../../src/core/ports.js';
import { judgingPackets } from '../../src/core/fault.js';
import { amount, checkNames, allAddresses, type Field, LONG_EPISODE, parameters } from '../parameters.js';

const pair: Field<readonly NodeId[]> = {
  draw(random, budget) {
    const from = random.pick(budget.nodes);
    const to = random.pick([...allAddresses(budget), ...(budget.clientHosts ?? [])].filter((address) => address !== from));
    return random.chance(1, 2) ? [from, to] : [to, from];
  },
  shrink: () => [],
  check: (value) =>
    Array.isArray(value) && value.length === 2 && checkNames(value, 2) === undefined ? undefined : 'a list [from, to] of two addresses',
};

export const slowPair = judgingPackets('send', {
  id: 'network/slow-pair',
  summary: 'Messages from one address to one other address are slow',
  needs: ['network'],
  effects: ['delay'],
  core: true,
  ...parameters({ pair, micros: amount(1_000, 5_000_000) }, LONG_EPISODE),
  judge(packet, params) {
    if (params.micros === 0) return undefined;
    const [from, to] = params.pair;
    return packet.from === from && packet.to === to ? { kind: 'delay', micros: params.micros } : undefined;
  },
});
