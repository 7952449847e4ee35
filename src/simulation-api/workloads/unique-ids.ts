/** A generator of ids. Taking an id is also how a node shows that it works. */
import { checkWeak } from '../../checkers/weak/check-weak.js';
import { type Caller, checked, type Guarantee } from './guarantee.js';
import { failingNode, trialUpdate } from './trial-updates.js';

const isId = (id: unknown): boolean => (typeof id === 'string' && id !== '') || Number.isFinite(id);

export const uniqueIds: Guarantee<'unique-ids', boolean> = {
  statement: 'every node generates ids',
  functions: { generate: 'generate' },
  kinds: ['generate'],
  model: 'unique-ids',
  start(system, { options, history }) {
    const generate = (caller: Caller) =>
      caller.call('generate', null, async (client) =>
        checked('generate', await system.generate(client), 'a number or a string that is not empty', isId),
      );
    function silence(views: ReadonlyMap<string, boolean>): string | undefined {
      const node = failingNode(options, views);
      return node && `${node} generates no id`;
    }
    return {
      perform: (_choice, caller) => generate(caller),
      read: trialUpdate(options, async (caller) => ((await generate(caller)) === undefined ? undefined : true)),
      unready: silence,
      pending: silence,
      judge() {
        const recorded = history();
        const { statement, violations } = checkWeak('unique-ids', { file: 'the history of ids', invocations: recorded.invocations });
        const [finding] = violations;
        if (finding === undefined) return undefined;
        const nodes = finding.invocations.map((one) => recorded.nodeOf(one)).join(', ');
        return { rule: statement, finding: { ...finding, text: `an id was generated more than once; ${finding.text}, at ${nodes}` } };
      },
    };
  },
};
