/** Measures what deleted things leave in the store once their kept times are over. Nothing calls them again, so the cluster must find them itself. */
import { Probe, type ProbeDesign } from '../../src/checkers/fitness/probe.js';
import { Attached } from '../../src/core/attached.js';
import type { Hosts } from '../../src/core/hosts.js';
import type { Figures } from '../../src/core/measurement.js';
import { type Platform, transact } from '../../src/core/ports.js';
import type { Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import type { Actor, ActorType } from '../../src/kelpie/actor/actor.js';
import { AgentService } from '../../src/kelpie/agents/agent-service.js';
import { span } from '../../src/kelpie/storage/keys.js';
import { readRange } from '../../src/kelpie/storage/store.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import { utf8 } from '../../src/kelpie/values/json.js';
import type { ClientContext } from '../builders/kelpie-system.js';

/** The id of a session and of an agent, by which their keys are found anywhere in the store. */
const ID = 'short-lived';
/** Any copy of this exceeds the remainder. */
const CONTENTS = 'x'.repeat(2_000);
/** Each of the two keeps its lease and its head, so that its tokens and versions never decrease. These four keys have about 660 bytes. */
const REMAINDER_BYTES = 720;
const KEYS_MAX = 10_000;
const LEFTOVERS: ProbeDesign = {
  name: 'a deleted actor and agent',
  roundsBefore: 1,
  margins: { storedBytes: REMAINDER_BYTES },
  recoveryMicros: 60 * SECOND,
};

export const sessionType: ActorType = {
  namespace: 'session',
  create: (): Actor<string | undefined> => ({
    initialState: () => '',
    async invoke(ctx, operation) {
      ctx.state = operation === 'open' ? CONTENTS : undefined;
      await (operation === 'open' ? ctx.kv.set('contents', CONTENTS) : ctx.kv.delete('contents'));
      return CONTENTS;
    },
  }),
};

const probes = new Attached<Hosts, Probe>();

async function storedFigures({ database }: Platform): Promise<Figures> {
  const { begin, end } = span(utf8('kelpie/'));
  const items = await transact(database, (transaction) => readRange(transaction, begin, end, KEYS_MAX));
  const own = items.filter(({ key }) => new TextDecoder().decode(key).includes(ID));
  return { storedBytes: own.reduce((sum, { key, value }) => sum + key.length + value.length, 0) };
}

export async function createAndDelete({ platform, client }: ClientContext, stage: Stage<unknown>): Promise<void> {
  const probe = new Probe(LEFTOVERS, stage);
  probes.set(stage.hosts, probe);
  await probe.measureBefore(() => storedFigures(platform));
  const restore = stage.evenOutNetwork?.();
  const session = actorRef(sessionType.namespace, ID);
  const agents = new AgentService(client, platform.clock);
  const results = [
    await client.invoke(session, 'open', null),
    await client.invoke(session, 'close', null),
    await agents.create(ID, { name: ID, system: CONTENTS }, { key: 'create' }),
    await agents.sendMessage(ID, CONTENTS, { key: 'send' }),
    await agents.delete(ID, { key: 'delete' }),
  ];
  for (const result of results) if (result.kind !== 'ok') throw result.error;
  restore?.();
}

export async function measureLeftovers({ platform }: ClientContext, { hosts }: Stage<unknown>): Promise<void> {
  await probes.get(hosts)?.measureAgain(platform, () => storedFigures(platform), 'after their kept times');
}
