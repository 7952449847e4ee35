/**
 * One request, response or commit is late, while all else goes on. Its sender gives up, tries again or concludes that it was lost, and then it
 * takes effect. A slow network or database seldom shows that, since it delays the retry too.
 */
import type { Fault } from '../../src/core/fault.js';
import type { Micros } from '../../src/core/ports.js';
import { DATABASE_ADDRESS } from '../../src/core/seams.js';
import { LASTING_EPISODE, nodeNames, parameters, setting } from '../parameters.js';
import { beyondTimeout, isHit, oneIn } from '../rarity.js';

const MESSAGE_MICROS_MAX: Micros = 12_000_000;
/** FoundationDB rejects an older commit. */
const COMMIT_MICROS_MAX: Micros = 4_900_000;

const fields = parameters(
  {
    nodes: nodeNames((_, { nodes, clients = [], clientHosts = [] }) => [...new Set([...nodes, ...clients, ...clientHosts])]),
    oneIn,
    // A guided storm asks for a single one.
    hitsMax: { ...setting(2, 16), check: setting(1, 16).check },
  },
  LASTING_EPISODE,
);

export const stragglers: Fault<ReturnType<typeof fields.draw>> = {
  id: 'network/stragglers',
  summary: 'Single messages and commits at rare steps are held back for seconds, and then take effect',
  needs: ['network'],
  effects: ['delay'],
  core: false,
  places: ['network/late-message', 'database/late-commit'],
  ...fields,
  chooseSteps(params, random, context) {
    let hits = 0;
    return (step) => {
      const { host, operation } = step;
      if (hits >= params.hitsMax || operation.kind !== 'send' || !params.nodes.includes(host)) return undefined;
      if (!isHit(random, step, params.oneIn) || context.allows?.('delay', host) === false) return undefined;
      hits++;
      const isCommit = operation.peer === DATABASE_ADDRESS;
      const durationMicros = beyondTimeout(random, context.timeouts(), isCommit ? COMMIT_MICROS_MAX : MESSAGE_MICROS_MAX);
      return {
        id: isCommit ? 'database/late-commit' : 'network/late-message',
        params: { startMicros: 0, durationMicros, nodes: [host] },
        once: true,
      };
    };
  },
};
