/** Measures what deleted things leave in the store once their kept times are over. Nothing calls them again, so the cluster must find them itself. */
import { Probe, type ProbeDesign } from '../../../src/checkers/fitness/probe.js';
import { Attached } from '../../../src/core/attached.js';
import type { Hosts } from '../../../src/core/hosts.js';
import type { Figures } from '../../../src/core/measurement.js';
import { type KeyValue, type Platform, transact } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import type { Actor, ActorType } from '../../../src/kelpie/actor/actor.js';
import { AgentService } from '../../../src/kelpie/agents/agent-service.js';
import { ANY_ACTOR, keyText, patternOf } from '../audit/key-patterns.js';
import { span } from '../../../src/kelpie/storage/keys.js';
import { readRange } from '../../../src/kelpie/storage/store.js';
import { actorRef } from '../../../src/kelpie/values/ids.js';
import { utf8 } from '../../../src/kelpie/values/json.js';
import type { ClientContext } from '../builders/kelpie-system.js';

/** The id of a session and of an agent, by which their keys are found anywhere in the store. */
const ID = 'short-lived';
const CONTENTS = 'x'.repeat(2_000);
/** Each of the two keeps these records, so that its tokens and versions never decrease. */
const REMAINDERS = [ANY_ACTOR.lease, ANY_ACTOR.head].map(patternOf);
/** Neither has room for the contents. */
const REMAINDER_BYTES_MAX = CONTENTS.length / 2;
const KEYS_MAX = 10_000;
const LEFTOVERS: ProbeDesign = {
  name: 'a deleted actor and agent, besides two small records each',
  roundsBefore: 1,
  margins: {},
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

/** All that the two have in the store, except for their two small records. */
async function readLeftovers({ database }: Platform): Promise<readonly KeyValue[]> {
  const { begin, end } = span(utf8('kelpie/'));
  const items = await transact(database, (transaction) => readRange(transaction, begin, end, KEYS_MAX));
  return items
    .filter(({ key }) => keyText(key).includes(ID))
    .filter(({ key, value }) => value.length > REMAINDER_BYTES_MAX || !REMAINDERS.some((pattern) => pattern.test(keyText(key))));
}

const figuresOf = (items: readonly KeyValue[]): Figures => ({
  storedBytes: items.reduce((sum, { key, value }) => sum + key.length + value.length, 0),
});

export async function createAndDelete({ platform, client }: ClientContext, stage: Stage): Promise<void> {
  const probe = new Probe(LEFTOVERS, stage);
  probes.set(stage.hosts, probe);
  await probe.measureBefore(async () => figuresOf(await readLeftovers(platform)));
  const restore = stage.evenOutNetwork();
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
  restore();
}

export async function measureLeftovers({ platform }: ClientContext, { hosts }: Stage): Promise<void> {
  let left: readonly KeyValue[] = [];
  const round = async (): Promise<Figures> => figuresOf((left = await readLeftovers(platform)));
  const when = (): string => ['after their kept times', ...left.map(({ key }) => `in ${JSON.stringify(keyText(key))}`)].join(', ');
  await probes.get(hosts)?.measureAgain(platform, round, when);
}
