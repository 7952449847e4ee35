/**
 * Takeover of a cluster whose members are all gone. Nobody is left to admit a node with a new name, so it begins a new term by itself: it
 * fails the members, queues their actors for failover, and becomes the only member and the primary.
 *
 * A node that cannot reach the members must not do this because of a partition. So it watches their signs of life in the database, which a
 * living member keeps changing. Paused members and members without the database may be taken for dead. They serve no actor by then, and they
 * join again when they learn of it.
 */
import { readSign, type SilenceJudge } from '../ownership/presence.js';
import { readNode } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import { standingOf } from './changes.js';
import { changeView, isCurrent } from './view.js';
import { changeNode } from '../ownership/registry-writes.js';

/** `alive`: some member shows life, or nothing can be concluded. `undecided`: the members were not watched for long enough. */
export type Takeover = 'taken-over' | 'alive' | 'undecided';

/**
 * Takes note of the signs of life of all members, and takes the cluster over if none has shown any for long enough. Errors:
 * `store-unavailable`, `corrupted`.
 */
export async function takeOver(runtime: Runtime, change: string, silence: SilenceJudge): Promise<Takeover> {
  const { node, incarnation: life } = runtime;
  let result: Takeover = 'alive';
  await changeView(runtime, `takeover by ${node}`, change, async (view, transaction) => {
    result = 'alive';
    if (standingOf(view, node, life) !== 'not-a-member') return null;
    const members = view.members.filter(isCurrent);
    const records = await Promise.all(members.map((member) => readNode(transaction, member.node)));
    const signs = await Promise.all(members.map((member, index) => readSign(transaction, member.node, records[index])));
    const readVersion = await transaction.getReadVersion();
    const judged = members.map((member, index) => silence.judge(member.node, signs[index], readVersion));
    if (judged.includes('alive')) return null;
    result = judged.includes('undecided') ? 'undecided' : 'taken-over';
    if (result === 'undecided') return null;
    members.forEach((member, index) => {
      const record = records[index];
      if (record?.life !== member.life || record.status === 'failed') return;
      changeNode(runtime, transaction, record, { status: 'failed' });
    });
    return {
      takeover: { silentSince: silence.changedVersion },
      states: [
        ...members.map((member) => ({ node: member.node, life: member.life, to: 'failed' }) as const),
        { node, life, to: 'joining' },
        { node, life, to: 'active' },
      ],
      primary: { node, life, term: view.cluster.term + 1 },
      queue: members.map((member) => ({ node: member.node, life: member.life })),
    };
  });
  return result;
}
