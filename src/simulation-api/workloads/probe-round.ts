/** The round of operations that `asGoodAsBefore` measures: concurrent clients perform every kind of operation at every node. */
import { type RoundFigures, Tally } from '../../checkers/fitness/probe.js';
import type { HostContext } from '../sim.js';
import type { Caller, Choice, Session } from './guarantee.js';
import type { Recorder } from './recorder.js';

const CLIENTS = 3;

/** The operations of each client, in order. */
export type ProbePlan = readonly (readonly { readonly node: string; readonly choice: Choice }[])[];

export function probePlan(kinds: readonly string[], nodesFor: (kind: string) => readonly string[]): ProbePlan {
  return Array.from({ length: CLIENTS }, (_, client) =>
    [...new Set(kinds)].flatMap((kind) => {
      const all = nodesFor(kind);
      const own = all.filter((_node, at) => at % CLIENTS === client % all.length);
      // Clients have their own keys, since conflicts vary. The simplest operation is always new work.
      return own.map((node) => ({ node, choice: { kind, key: client, size: 0 } }));
    }),
  );
}

function counting(caller: Caller, tally: Tally): Caller {
  return {
    node: caller.node,
    call: (name, input, work) =>
      tally.count(
        () => caller.call(name, input, work),
        (result) => result !== undefined,
        name,
      ),
    atNextNode: () => counting(caller.atNextNode(), tally),
    at: (node) => counting(caller.at(node), tally),
  };
}

export async function probeRound(host: HostContext, plan: ProbePlan, session: Session<unknown>, recorder: Recorder): Promise<RoundFigures> {
  const tally = new Tally(host.clock);
  await Promise.all(
    plan.map(async (operations, client) => {
      // In a history, a client does one thing at a time.
      const own = { ...host, name: `${host.name}-${client + 1}` };
      for (const { node, choice } of operations) await session.perform(choice, counting(recorder.caller(own, 0, [node]), tally));
    }),
  );
  return tally.figuresByKind();
}
